// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000
// output: irq0_handler() interrupts
#include <assert.h>
#include <stdint.h>
#define REG(address) (*(volatile uint32_t *)(address))

static volatile uint32_t length;
static uint8_t line[4];

void irq0_handler(void) {
  assert(length < sizeof line);
  line[length++] = 1;
}

void (*const device_vectors[])(void) __attribute__((used, section(".isr_vector"))) = {irq0_handler};

int main(void) {
  REG(0xe000e100) = 1;
  for (;;) line[length & 3] = 0;
}
