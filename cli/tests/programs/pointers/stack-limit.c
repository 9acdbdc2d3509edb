// expect: UNKNOWN
// run: --steplimit 200M
// output: order of addresses of different objects
// The assertion fails in the reference placement, but on no real stack.
#include <assert.h>
#include <stdint.h>
static void probe(uintptr_t base) {
  char here;
  assert(base - 65536 < (uintptr_t)&here && (uintptr_t)&here < base + 65536);
}
int main(void) {
  char base;
  probe((uintptr_t)&base);
}
