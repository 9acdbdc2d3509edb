// expect: TRUE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
#include "tasks.h"
static QueueHandle_t queue;
static void low(void *unused) {
  for (int item = 1; item <= 3; item++) xQueueSend(queue, &item, portMAX_DELAY);
  vTaskDelete(NULL);
}
static void high(void *unused) {
  for (int item, next = 1; next <= 3; next++) {
    xQueueReceive(queue, &item, portMAX_DELAY);
    check(item == next);
  }
  vTaskDelete(NULL);
}
int main(void) {
  queue = xQueueCreate(2, sizeof(int));
  START(low, 1);
  START(high, 2);
  vTaskStartScheduler();
}
