// expect: ERROR
// run: --checks memory
// output: type invariants are checked as assertions
// An unchecked invariant would act as an assumption.
#include <cpa.h>

struct counter { unsigned long value; };
static void step(struct counter *c) { c->value += 2; }

cpa_type_invariant(struct counter, c,
  c->value == 1)

int main(void) {
  struct counter counter = {0};
  while (cpa_nondet_bool()) step(&counter);
}
