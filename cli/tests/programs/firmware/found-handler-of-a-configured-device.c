// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000+0x1000,0xe000e000+0x1000 --steplimit 1G
// output: whether a device has been told to interrupt
// The timer raises no interrupt before the last store, but nothing says which store that is.
#include <stdint.h>
#define REGISTER(address) (*(volatile uint32_t *)(address))
static uint32_t ticks, *counter;
void timer_handler(void) { ++*counter; }
void (*const vectors[])(void) __attribute__((used, section(".isr_vector"))) = {timer_handler};
int main(void) {
  REGISTER(0xe000e100) = 1;
  counter = &ticks;
  REGISTER(0x4000000c) = 1;
  for (;;) {}
}
