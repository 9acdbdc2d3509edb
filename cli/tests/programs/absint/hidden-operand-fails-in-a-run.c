// expect: FALSE
// run: --64 --steplimit 300M
// output: `c[i]`
// no-output: has both a proof
// The analysis takes `b[i]` first and gcc takes `c[i]` first. The failed run contradicts no proof.
#include <stdio.h>
int b[4], c[4];
int first(int x, int y) { return x; }
int main(void) {
  int i = getchar() & 7;
  return first(b[i], c[i]);
}
