// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
// output: data race
#include "tasks.h"
static unsigned count;
static void high(void *unused) {
  vTaskDelay(1);
  count = 0;
  vTaskDelete(NULL);
}
static void low(void *unused) {
  START(high, 2);
  count++;
  vTaskDelete(NULL);
}
int main(void) {
  START(low, 1);
  vTaskStartScheduler();
}
