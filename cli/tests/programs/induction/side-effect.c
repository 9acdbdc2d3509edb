// expect: UNKNOWN
// run: --steplimit 150M
// output: may have side effects
// An invariant must not change the program.
#include <cpa.h>

struct counter { unsigned long value; };
static void step(struct counter *c) { c->value += 2; }

cpa_type_invariant(struct counter, c,
  (step(c), 1))

int main(void) {
  struct counter counter = {0};
  while (cpa_nondet_bool()) step(&counter);
}
