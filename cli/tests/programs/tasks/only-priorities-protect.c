// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail --steplimit 600M
// output: priorities of tasks
#include "tasks.h"
// The urgent task needs no critical section, but no proof relies on that.
static unsigned count;
static void low(void *unused) {
  for (;;) {
    taskENTER_CRITICAL();
    count = 1;
    taskEXIT_CRITICAL();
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
