// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
// output: out-of-bounds-write
#include "tasks.h"
static QueueHandle_t queue;
static void low(void *unused) {
  int item = 1;
  xQueueSend(queue, &item, 0);
  vTaskDelete(NULL);
}
static void high(void *unused) {
  char item;
  xQueueReceive(queue, &item, portMAX_DELAY);
  vTaskDelete(NULL);
}
int main(void) {
  queue = xQueueCreate(2, sizeof(int));
  START(low, 1);
  START(high, 2);
  vTaskStartScheduler();
}
