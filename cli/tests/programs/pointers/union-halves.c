// expect: UNKNOWN
// run: --bmc-incremental
// output: not modelled
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  int x;
  union { int *p; unsigned half[2]; } u = {&x};
  assert(u.half[1] < 0x7000);
}
