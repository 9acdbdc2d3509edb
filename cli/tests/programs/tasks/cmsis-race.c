// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
// output: the task 'count_up'
#include "cmsis_os2.h"
static unsigned count;
static void count_up(void *unused) {
  for (;;) {
    count++;
    osDelay(1);
  }
}
int main(void) {
  osKernelInitialize();
  osThreadNew(count_up, NULL, NULL);
  osThreadNew(count_up, NULL, NULL);
  osKernelStart();
}
