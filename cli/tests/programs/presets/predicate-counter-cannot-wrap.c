// expect: TRUE
// run: --32 --preset predicate --checks assertions --steplimit=2G
// The proof is start >= 1, and a linear bound that shows that start does not wrap around.
#include <assert.h>
int __VERIFIER_nondet_int(void);
int main(void) {
  int start = __VERIFIER_nondet_int(), rows = __VERIFIER_nondet_int();
  if (start < 1 || start > 50000 || rows > 70000) return 0;
  for (int row = 0; row < rows; row++) {
    for (int column = start; column < rows; column++) assert(column > 0);
    if (__VERIFIER_nondet_int()) start += 2;
  }
  return 0;
}
