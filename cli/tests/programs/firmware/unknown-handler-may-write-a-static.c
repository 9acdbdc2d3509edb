// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000+0x1000,0xe000e000+0x1000 --verbose
// output: blocked [out-of-bounds-write] `own[shared]`
#include <stdint.h>
static uint32_t shared;
void some_handler(void) { shared = 4; }
int main(void) {
  uint8_t own[4];
  uint32_t index = *(volatile uint32_t *)0x40000000;
  *(volatile uint32_t *)0xe000e100 = 1;
  own[index & 3] = 1;
  own[shared] = 1;
}
