// expect: UNKNOWN
// run: --steplimit 150M --verbose
// output: there is no proof by induction from the type invariants: the program is recursive
// output: proved [assertion] `p->sum == (p->a ^ p->b)`
// output: unknown [division-by-zero] `100 / parts`
// A scenario that the induction cannot handle keeps only the checks open that it may reach.
#include <cpa.h>

typedef struct { unsigned a, b, sum; } pair;
cpa_type_invariant(pair, p, p->sum == (p->a ^ p->b))

static int share(unsigned long long parts) { return 100 / parts; }
static void set_a(pair *p, unsigned a) { p->sum ^= p->a ^ a; p->a = a; share(1); }
static void descend(unsigned long long depth) { share(depth - (1ULL << 40)); descend(depth + 1); }

static void use_pair(void) {
  pair p = {0};
  while (cpa_nondet_bool()) set_a(&p, cpa_nondet_uint());
}

int main(void) {
  if (cpa_nondet_bool()) use_pair(); else descend(0);
}
