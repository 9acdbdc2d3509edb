// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000+0x1000,0xe000e000+0x1000 --preset absint --interrupt tick,irq=0 --interrupt receive,irq=1
// The second handler is enabled after its handle is set, and the first one before.
#include <stdint.h>
#define ISER (*(volatile uint32_t *)0xe000e100)
struct registers { volatile uint32_t status, data, ready : 1; };
struct handle { struct registers *instance; uint32_t last; };
static struct handle uart;
static volatile uint32_t ticks;
static void serve(struct handle *handle) {
  if (handle->instance->ready) handle->last = handle->instance->data;
}
void tick(void) { ticks++; }
void receive(void) { serve(&uart); }
int main(void) {
  ISER = 1;
  while (ticks < 10) {}
  uart.instance = (struct registers *)0x40000000;
  ISER = 2;
  for (;;) ticks = uart.last;
}
