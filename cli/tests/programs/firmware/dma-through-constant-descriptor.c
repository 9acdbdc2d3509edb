// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000
// output: read of memory that a device may write
#include <stdint.h>
#define REG(address) (*(volatile uint32_t *)(address))
static volatile uint8_t frame[32];
static uint8_t payload[8];
static const struct {
  volatile void *destination;
  uint32_t length;
} descriptor = {frame, 32};
int main(void) {
  REG(0x40020010) = (uint32_t)&descriptor;
  return payload[frame[0]];
}
