// expect: FALSE
// output: assertion failure in `c->value < 5`
// output: after this call of `step`, before which `c->value == 4`
// A violation names the conjunct, the call and the state before it.
#include <cpa.h>

struct counter { unsigned long value; };
static void step(struct counter *c) { c->value += 2; }

cpa_type_invariant(struct counter, c,
  c->value % 2 == 0 && c->value < 5)

int main(void) {
  struct counter counter = {0};
  while (cpa_nondet_bool()) step(&counter);
}
