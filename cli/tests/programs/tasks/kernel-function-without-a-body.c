// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail --steplimit 600M
// output: 'xTaskAbortDelay' of FreeRTOS, which has no model
#include "tasks.h"
BaseType_t xTaskAbortDelay(TaskHandle_t);
static void low(void *unused) {
  xTaskAbortDelay(NULL);
  vTaskDelete(NULL);
}
int main(void) {
  START(low, 1);
  vTaskStartScheduler();
}
