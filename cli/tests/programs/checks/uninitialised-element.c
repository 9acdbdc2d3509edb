// expect: FALSE
// run: --checks uninitialized --no-malloc-may-fail
// output: uninitialized
#include <stdlib.h>
int input(void);
int main(void) {
  int *p = malloc(8);
  p[0] = 1;
  return p[input() & 1];
}
