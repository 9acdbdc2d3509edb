// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
// output: use-after-scope
#include "tasks.h"
// The handlers get the stack of main.
static void low(void *setting) {
  for (;;) vTaskDelay(*(int *)setting);
}
int main(void) {
  int setting = 3;
  xTaskCreate(low, "low", 64, &setting, 1, NULL);
  vTaskStartScheduler();
}
