// expect: TRUE
// run: --stats
// output: Stage induction over calls
// Only the invariant relates the members, and the destructor relies on it too.
#include <cpa.h>

typedef struct { unsigned a, b, sum; } pair;
static void set_a(pair *p, unsigned a) { p->sum ^= p->a ^ a; p->a = a; }
static void set_b(pair *p, unsigned b) { p->sum ^= p->b ^ b; p->b = b; }
static void destroy(pair *p) { cpa_assert((p->sum ^ p->a) == p->b); free(p); }

cpa_type_invariant(pair, p, p->sum == (p->a ^ p->b))

int main(void) {
  pair *p = calloc(1, sizeof *p);
  if (!p) return 0;
  while (cpa_nondet_bool())
    if (cpa_nondet_bool()) set_a(p, cpa_nondet_uint()); else set_b(p, cpa_nondet_uint());
  destroy(p);
}
