// expect: FALSE
// run: --64
#include <stddef.h>
size_t __VERIFIER_nondet_ulong(void);
unsigned char rgb[12];
int main(void) {
  int gain[2] = {1, 2};
  size_t pixel = __VERIFIER_nondet_ulong();
  if (pixel * 3 < 12) rgb[pixel * 3] = 255;
  return gain[rgb[1]];
}
