// expect: UNKNOWN
// run: --steplimit 150M
// output: `step` may not preserve `c->value != 1UL << 40` if `c->value == 1099511627774`
// A counterexample to induction is no violation.
#include <cpa.h>

struct counter { unsigned long value; };
static void step(struct counter *c) { c->value += 2; }

cpa_type_invariant(struct counter, c,
  c->value != 1UL << 40)

int main(void) {
  struct counter counter = {0};
  while (cpa_nondet_bool()) step(&counter);
}
