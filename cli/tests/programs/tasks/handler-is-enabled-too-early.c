// expect: FALSE
// run: --cc arm-none-eabi-gcc -mcpu=cortex-m3 -mthumb --stop-on-fail --device-memory 0x40000000+4 --priority-bits 4 --interrupt uart,irq=5
// output: data race
#include "tasks.h"
static unsigned count;
void uart(void) { count = 0; }
static void low(void *unused) {
  for (;;) {
    ENABLE_UART();
    count = 1;
    DISABLE_UART();
  }
}
int main(void) {
  START(low, 1);
  vTaskStartScheduler();
}
