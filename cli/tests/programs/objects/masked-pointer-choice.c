// expect: TRUE
// run: --64
#include <assert.h>
#include <stdint.h>
int __VERIFIER_nondet_int(void);
int main(void) {
  int x = 1, y = 2;
  uintptr_t mask = -(uintptr_t)(__VERIFIER_nondet_int() > 0);
  int *p = (int *)(((uintptr_t)&x & mask) | ((uintptr_t)&y & ~mask));
  assert(*p > 0);
  return 0;
}
