// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
// output: null-dereference
#include "tasks.h"
static QueueHandle_t queue;
static void low(void *unused) {
  int item = 0;
  xQueueSend(queue, &item, 0);
  vTaskDelete(NULL);
}
int main(void) {
  queue = xQueueCreate(2000, sizeof(int));
  START(low, 1);
  vTaskStartScheduler();
}
