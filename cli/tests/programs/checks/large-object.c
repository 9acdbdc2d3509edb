// expect: FALSE
// run: --no-malloc-may-fail
// output: out-of-bounds read
#include <stdlib.h>
int main(void) {
  char *p = calloc(1UL << 36, 1);
  return p[(1UL << 36) + p[1UL << 35]];
}
