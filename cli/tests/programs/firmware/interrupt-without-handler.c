// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0xe000e000+0x1000
// output: an interrupt that is enabled without a handler
#include <assert.h>
static volatile int ready;
// The vector table is in an assembly file.
void TIM2_IRQHandler(void) { ready = 1; }
static void enable(unsigned irq) { ((volatile unsigned *)0xe000e100)[irq / 32] = 1u << irq % 32; }
int main(void) {
  enable(28);
  while (!ready) {}
  assert(0);
}
