// expect: UNKNOWN
// run: --steplimit 200M
// output: bits of an address
// The new object may have the address of the old one.
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  int *p = malloc(sizeof *p);
  if (!p) return 0;
  uintptr_t old = (uintptr_t)p;
  assert((uintptr_t)realloc(p, 4) != old);
}
