// expect: TRUE
// run: --target arm-none-eabi --device-memory 0x40000000+0x1000,0xe000e000+0x1000 --preset absint
// The copy of the structure is not divided into bytes, although the same function reads a device.
#include <stdint.h>
#include <string.h>
static uint8_t bytes[16];
struct view { uint8_t *first; unsigned length; };
int main(void) {
  struct view one = {bytes, sizeof bytes}, other;
  for (;;) {
    memcpy(bytes, (const void *)0x40000000, sizeof bytes);
    memcpy(&other, &one, sizeof one);
    other.first[other.length - 1] = 0;
  }
}
