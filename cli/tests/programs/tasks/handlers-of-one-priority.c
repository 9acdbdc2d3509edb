// expect: TRUE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail --device-memory 0x40000000+4 --priority-bits 4 --interrupt uart,irq=5 --interrupt timer,irq=6
#include "tasks.h"
static unsigned count;
void uart(void) { count = 0; }
void timer(void) { count = 1; }
static void low(void *unused) {
  for (;;) {
    vTaskDelay(10);
  }
}
int main(void) {
  START(low, 1);
  *(volatile uint32_t *)0xe000e100 = 3 << 5;
  vTaskStartScheduler();
}
