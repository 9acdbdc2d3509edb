// expect: TRUE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
// output: the kernel of FreeRTOS is not analysed
#include "tasks.h"
static unsigned count;
static void low(void *unused) {
  for (;;) {
    taskENTER_CRITICAL();
    count++;
    taskEXIT_CRITICAL();
  }
}
static void high(void *unused) {
  for (;;) {
    taskENTER_CRITICAL();
    count = 0;
    taskEXIT_CRITICAL();
    vTaskDelay(10);
  }
}
int main(void) {
  START(low, 1);
  START(high, 2);
  vTaskStartScheduler();
}
