// expect: FALSE
// output: after this call of `pair_set_b`
// output: 1 violated, 3 proved if no earlier call fails
// output: violated pair_set_b: assertion failure at
// output: proved pair_init, pair_set_a, pair_version
// All functions share the assertion of the invariant, but only one fails it.
#include <cpa.h>

struct pair { unsigned a, b, sum; };
cpa_type_invariant(struct pair, p, p->sum == (p->a ^ p->b))

void pair_init(struct pair *p) { p->a = p->b = p->sum = 0; }
void pair_set_a(struct pair *p) { p->sum ^= p->a ^ (p->a + 1); p->a++; }
void pair_set_b(struct pair *p) { p->b++; }
int pair_version(void) { return 1; }
