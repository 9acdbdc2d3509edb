// expect: TRUE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail
// output: the kernel of CMSIS-RTOS2
#include "cmsis_os2.h"
static unsigned count;
static osMutexId_t lock;
static void count_up(void *unused) {
  for (;;) {
    osMutexAcquire(lock, osWaitForever);
    count++;
    osMutexRelease(lock);
  }
}
int main(void) {
  osKernelInitialize();
  lock = osMutexNew(NULL);
  osThreadNew(count_up, NULL, NULL);
  osThreadNew(count_up, NULL, NULL);
  osKernelStart();
}
