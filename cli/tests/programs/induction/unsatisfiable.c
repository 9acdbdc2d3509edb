// expect: FALSE
// output: the type invariant does not hold
// An invariant that nothing satisfies fails before the first call.
#include <cpa.h>

struct counter { unsigned long value; };
static void step(struct counter *c) { c->value += 2; }

cpa_type_invariant(struct counter, c,
  c->value < 1 && c->value > 1)

int main(void) {
  struct counter counter = {0};
  do step(&counter); while (cpa_nondet_bool());
}
