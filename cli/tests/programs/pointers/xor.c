// expect: UNKNOWN
// run: --bmc-incremental
// output: could not be confirmed
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  int x, y;
  assert(((uintptr_t)&x ^ (uintptr_t)&y) != 4);
}
