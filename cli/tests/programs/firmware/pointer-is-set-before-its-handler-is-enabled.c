// expect: TRUE
// run: --target avr --device-memory 0x20-0xff --interrupt tick --interrupt receive,enable=0xc1:7
// The store takes two steps, but the handler that may run between them does not read it.
#include <stdint.h>
static void ignore(void) {}
static void (*callback)(void);
static volatile uint8_t ticks;
void tick(void) { ticks++; }
void receive(void) { callback(); }
int main(void) {
  __asm__ volatile("sei");
  callback = ignore;
  *(volatile uint8_t *)0xc1 = 0x80;
  for (;;) {}
}
