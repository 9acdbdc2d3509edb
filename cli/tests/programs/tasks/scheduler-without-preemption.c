// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail -DconfigUSE_PREEMPTION=0 --steplimit 600M
// output: without preemption
#include "tasks.h"
static unsigned count;
static void low(void *unused) {
  for (;;) {
    count = 1;
    vTaskDelay(10);
  }
}
static void high(void *unused) {
  for (;;) {
    count = 0;
    vTaskDelay(10);
  }
}
int main(void) {
  START(low, 1);
  START(high, 2);
  vTaskStartScheduler();
}
