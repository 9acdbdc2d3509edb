// expect: TRUE
// run: --64 --checks default,alignment,pointer-arithmetic
// run: --32 --checks default,alignment,pointer-arithmetic
#include <assert.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
int __VERIFIER_nondet_int(void);
struct outer { int first; long second; };
int main(void) {
  int x = 1;
  uintptr_t word = (uintptr_t)&x | (__VERIFIER_nondet_int() & 3);
  *(int *)(word ^ (word & 3)) += 1;
  *(int *)(word - word % 4) += 1;
  assert(x == 3);

  struct outer o = {1, 2};
  ((struct outer *)((uintptr_t)&o.second - offsetof(struct outer, second)))->first = 5;
  assert(o.first == 5);

  char *raw = malloc(128), *aligned = aligned_alloc(64, 128);
  if (!raw || !aligned) return 0;
  char *rounded = (char *)(((uintptr_t)raw + 63) & ~(uintptr_t)63);
  rounded[63] = 1;
  assert((uintptr_t)(aligned + 32) % 64 == 32);
  *(char *)(((uintptr_t)aligned | 33) & ~(uintptr_t)63) = 7;
  assert(*aligned == 7);
}
