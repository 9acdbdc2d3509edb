// expect: FALSE
// run: --64 --preset bmc-la -DSTEP=2 -DLAST=0
// run: --64 --preset bmc-la -DSTEP=1 -DLAST=1
// output: out-of-bounds read
#include <stdlib.h>
size_t nondet_size_t(void);

int main(void) {
  size_t size = nondet_size_t();
  if (size < 4 || size > 6) return 0;
  char *text = malloc(size);
  if (!text) return 0;
  text[0] = text[1] = text[2] = text[3] = 'a';
  text[size - 1] = LAST;
  for (const char *p = text; *p; p += STEP) {}
  return 0;
}
