// expect: UNKNOWN
// run: --bmc-incremental
// output: could not be confirmed
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  char c;
  assert(((uintptr_t)&c & ~(uintptr_t)7) == (uintptr_t)&c);
}
