// expect: TRUE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
#include "tasks.h"
static QueueHandle_t queue;
static void low(void *unused) {
  int *block = pvPortMalloc(sizeof *block);
  *block = 7;
  xQueueSend(queue, &block, 0);
  vTaskDelete(NULL);
}
static void high(void *unused) {
  int *block;
  xQueueReceive(queue, &block, portMAX_DELAY);
  check(*block == 7);
  vPortFree(block);
  vTaskDelete(NULL);
}
int main(void) {
  queue = xQueueCreate(1, sizeof(int *));
  START(low, 1);
  START(high, 2);
  vTaskStartScheduler();
}
