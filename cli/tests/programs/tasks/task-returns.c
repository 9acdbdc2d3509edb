// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
// output: precondition
#include "tasks.h"
static void low(void *unused) {}
int main(void) {
  START(low, 1);
  vTaskStartScheduler();
}
