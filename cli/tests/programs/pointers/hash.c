// expect: UNKNOWN
// run: --bmc-incremental
// output: not modelled
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  int *p = malloc(sizeof *p);
  if (!p) return 0;
  uintptr_t hash = 17;
  hash += (uintptr_t)p;
  assert((hash & 0x100) == 0);
}
