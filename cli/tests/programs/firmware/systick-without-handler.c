// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0xe000e000+0x1000
// output: SysTick's interrupt without a handler
#include <assert.h>
static volatile int ready;
// The vector table is in an assembly file.
void SysTick_Handler(void) { ready = 1; }
int main(void) {
  *(volatile unsigned *)0xe000e010 = 7;
  while (!ready) {}
  assert(0);
}
