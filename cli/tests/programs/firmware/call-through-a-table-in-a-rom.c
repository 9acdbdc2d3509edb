// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000+0x1000,0xe000e000+0x1000 --list-open
// output: unknown [out-of-bounds-read] `table[given]`
// The code may write what it is given.
#include <stdint.h>
static uint8_t table[4];
int main(void) {
  uint32_t given = 0, address = *(volatile uint32_t *)0x40000000 | 0x10001;
  ((void (*)(uint32_t *))(address + 2))(&given);
  return table[given];
}
