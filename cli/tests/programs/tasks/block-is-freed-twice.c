// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
// output: double-free
#include "tasks.h"
static void low(void *unused) {
  char *block = pvPortMalloc(8);
  vPortFree(block);
  vPortFree(block);
  vTaskDelete(NULL);
}
int main(void) {
  START(low, 1);
  vTaskStartScheduler();
}
