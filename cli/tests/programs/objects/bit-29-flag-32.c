// expect: TRUE
// run: --32
#include <assert.h>
int __VERIFIER_nondet_int(void);
int table[4];
int main(void) {
  unsigned flags = 0;
  if (__VERIFIER_nondet_int()) flags = 1u << 29;
  assert((flags >> 29) <= 1);
  return table[0];
}
