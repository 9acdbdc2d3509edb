// expect: UNKNOWN
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail -DtraceTASK_SWITCHED_IN()=switches++ --steplimit 600M
// output: the macro 'traceTASK_SWITCHED_IN'
#include "tasks.h"
int switches;
static void low(void *unused) {
  check(switches == 0);
  vTaskDelete(NULL);
}
int main(void) {
  START(low, 1);
  vTaskStartScheduler();
}
