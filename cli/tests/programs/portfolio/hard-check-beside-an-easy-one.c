// expect: UNKNOWN
// run: --64 --checks assertions --steplimit 2G --verbose
// output: hard-check-beside-an-easy-one.c:18:3: proved
// No engine shows that the number is prime. The other assertion soon gets a search of its own.
#include <assert.h>

unsigned __VERIFIER_nondet_uint(void);

int main(void) {
  unsigned long a = __VERIFIER_nondet_uint(), b = __VERIFIER_nondet_uint();
  if (__VERIFIER_nondet_uint()) {
    assert(a * b != 9223372036854775783UL);
    return 0;
  }
  unsigned n = __VERIFIER_nondet_uint(), x = 0, y = 0;
  for (; x < n; x++)
    y += 2;
  assert(y == 2 * x);
}
