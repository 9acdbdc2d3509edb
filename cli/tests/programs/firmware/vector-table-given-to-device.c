// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 --verbose
// output: --interrupt receive
// output: :9:29: blocked [out-of-bounds-write]
#include <stdint.h>
#define REG(address) (*(volatile uint32_t *)(address))
static volatile unsigned length;
static char line[4];
static void receive(void) { line[length++] = 1; }
static void (*const vectors[32])(void) __attribute__((aligned(256))) = {[16] = receive};
int main(void) {
  REG(0xe000ed08) = (uint32_t)vectors;
  for (;;) line[length & 3] = 0;
}
