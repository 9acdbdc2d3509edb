// expect: ERROR
// output: an invariant of 'struct counter' that is never checked
// An invariant is not dropped silently.
#include <cpa.h>

struct counter { unsigned long value; };
static void step(struct counter *c) { *c = (struct counter){2}; }

cpa_type_invariant(struct counter, c,
  c->value == 1)

int main(void) {
  struct counter counter = {0};
  step(&counter);
}
