// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000+0x1000,0xe000e000+0x1000 --list-open
// output: unknown [out-of-bounds-read] `table[answer]`
// The code may write what its argument leads to.
#include <stdint.h>
static uint8_t table[4];
static uint32_t answer;
int main(void) {
  uint32_t *command = &answer, address = *(volatile uint32_t *)0x40000000 | 0x10001;
  ((void (*)(uint32_t **))(address + 2))(&command);
  return table[answer];
}
