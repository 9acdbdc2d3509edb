// expect: UNKNOWN
// run: --bmc-incremental
// output: could not be confirmed
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  static int x;
  assert((uintptr_t)(unsigned)(uintptr_t)&x != (uintptr_t)&x);
}
