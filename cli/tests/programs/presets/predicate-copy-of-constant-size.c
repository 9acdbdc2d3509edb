// expect: TRUE
// run: --32 --preset predicate --checks assertions --stats
// output: Number of CEGAR refinements: 0
// The loop in the model of memmove lies within one block.
#include <assert.h>
#include <string.h>
int __VERIFIER_nondet_int(void);
int main(void) {
  int from[8], to[8];
  from[7] = __VERIFIER_nondet_int();
  memmove(to, from, sizeof from);
  assert(to[7] == from[7]);
}
