// expect: FALSE
// run: --target arm-none-eabi --device-memory 0x40000000+0x100 -DLENGTH
// run: --target arm-none-eabi --device-memory 0x40000000+0x100 -DMOVE
// run: --target arm-none-eabi --device-memory 0x40000000+0x100 -DSEARCH
// output: out-of-bounds
#include <string.h>
static char received[8], copy[8];
static int table[4];

int main(void) {
  *(volatile unsigned *)0x40000010 = (unsigned)received;
#if defined LENGTH
  return table[strlen(received)];
#elif defined MOVE
  memmove(copy, received, sizeof copy);
  return table[(unsigned char)copy[0]];
#else
  return table[strcspn(received, "\r\n")];
#endif
}
