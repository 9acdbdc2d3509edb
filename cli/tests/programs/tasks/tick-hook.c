// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail -DconfigUSE_TICK_HOOK=1
// output: the handler 'vApplicationTickHook'
#include "tasks.h"
static unsigned count;
void vApplicationTickHook(void) { count = 0; }
static void low(void *unused) {
  for (;;) {
    count++;
  }
}
int main(void) {
  START(low, 1);
  vTaskStartScheduler();
}
