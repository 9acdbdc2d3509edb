// expect: TRUE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
#include "tasks.h"
static unsigned count;
static void low(void *unused) {
  for (;;) {
    vTaskSuspendAll();
    count++;
    xTaskResumeAll();
  }
}
static void high(void *unused) {
  for (;;) {
    vTaskSuspendAll();
    count = 0;
    xTaskResumeAll();
    vTaskDelay(10);
  }
}
int main(void) {
  START(low, 1);
  START(high, 2);
  vTaskStartScheduler();
}
