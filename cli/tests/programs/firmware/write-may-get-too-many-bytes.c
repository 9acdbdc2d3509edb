// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x40000000-0x5fffffff,0xe000e000+0x1000 -DMODULO= --steplimit 400M
// output: when and how the C library calls
#include <stdio.h>
static char sent[8];
static unsigned used;
int _write(int file, char *bytes, int count) {
  for (int i = 0; i < count; i++) sent[used++ MODULO] = bytes[i];
  return count;
}
int main(void) { printf("%u to go\n", used); }
