// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000+0x1000,0xe000e000+0x1000 --interrupt outer,irq=0,priority=2 --interrupt inner,irq=1,priority=1
// Only the inner handler reads the variable, and it is never enabled while main runs.
#include <stdint.h>
void reach_error(void);
#define ISER (*(volatile uint32_t *)0xe000e100)
#define ICER (*(volatile uint32_t *)0xe000e180)
static volatile uint32_t busy;
void inner(void) { if (busy) reach_error(); }
void outer(void) { ISER = 2, ICER = 2; }
int main(void) {
  ISER = 1;
  busy = 1;
  busy = 0;
}
