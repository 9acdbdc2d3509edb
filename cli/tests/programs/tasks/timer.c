// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail -DconfigUSE_TIMERS=1
// output: the task 'expire'
#include "tasks.h"
static unsigned count;
static void expire(TimerHandle_t timer) { count = 0; }
static void low(void *unused) {
  for (;;) {
    count++;
  }
}
int main(void) {
  xTimerStart(xTimerCreate("timer", 10, pdTRUE, NULL, expire), 0);
  START(low, 1);
  vTaskStartScheduler();
}
