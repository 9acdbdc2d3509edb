// expect: TRUE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
#include "tasks.h"
static QueueHandle_t queue;
static void low(void *unused) {
  int first = 1, second = 2, item;
  xQueueSend(queue, &first, 0);
  xQueueSendToFront(queue, &second, 0);
  check(!xQueueSend(queue, &first, 5));
  check(xQueueReceive(queue, &item, 0) && item == 2);
  check(xQueueReceive(queue, &item, 0) && item == 1);
  check(!xQueueReceive(queue, &item, 0));
  vTaskDelete(NULL);
}
int main(void) {
  queue = xQueueCreate(2, sizeof(int));
  START(low, 1);
  vTaskStartScheduler();
}
