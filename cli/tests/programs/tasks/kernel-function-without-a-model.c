// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail --steplimit 600M
// output: 'uxTaskGetNumberOfTasks' of FreeRTOS, which has no model
#include "tasks.h"
static void low(void *unused) {
  check(uxTaskGetNumberOfTasks() == 0);
  vTaskDelete(NULL);
}
int main(void) {
  START(low, 1);
  vTaskStartScheduler();
}
