// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --stop-on-fail --preset bmc-sat
// output: read of memory that a device may write
#include <stdint.h>
#define REG(address) (*(volatile uint32_t *)(address))
#include <string.h>

static uint8_t frame[32], payload[8];

int main(void) {
  REG(0x40020010) = (uint32_t)frame;
  REG(0x4002000c) = sizeof frame;
  REG(0x40020008) = 1;
  while (!(REG(0x40020000) & 2)) {}
  __asm volatile("dmb" ::: "memory");
  if (frame[0] < sizeof frame) memcpy(payload, frame + 1, frame[0]);
  return payload[0];
}
