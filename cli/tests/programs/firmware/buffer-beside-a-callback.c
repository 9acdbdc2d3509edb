// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000+0x1000,0xe000e000+0x1000 --preset absint
#include <stdint.h>
#define DATA (*(volatile uint32_t *)0x40000000)
static void sent(void) {}
static struct { void (*done)(void); uint8_t bytes[8]; } uart = {sent};
int main(void) {
  for (;;) {
    uart.bytes[DATA & 7] = DATA;
    DATA = uart.bytes[DATA & 7];
    uart.done();
  }
}
