// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --interrupt irq0_handler,irq=0 --interrupt irq1_handler,irq=1
// output: irq0_handler() interrupts
#include <assert.h>
#include <stdint.h>
#define REG(address) (*(volatile uint32_t *)(address))
#define PRIORITY ((volatile uint8_t *)0xe000e400)

static volatile uint32_t next;

void irq0_handler(void) { assert(next < 4); }

void irq1_handler(void) {
  if (++next == 4) next = 0;
}

int main(void) {
  PRIORITY[0] = 0x40;
  PRIORITY[1] = 0xc0;
  REG(0xe000e100) = 3;
  for (;;) {}
}
