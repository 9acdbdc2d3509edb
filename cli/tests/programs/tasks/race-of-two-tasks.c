// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
// output: the task 'high' writes it
// output: the task 'low'
#include "tasks.h"
static unsigned count;
static void low(void *unused) {
  for (;;) {
    count++;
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
