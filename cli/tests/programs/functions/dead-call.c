// expect: FALSE
// output: violated gauge_init
// output: not called gauge_raise: no execution gets to the driver's call
// All checks after the constructor hold, but only because it never establishes the invariant.
#include <cpa.h>

struct gauge { unsigned level; };
cpa_type_invariant(struct gauge, g, g->level < 8)

void gauge_init(struct gauge *g) { g->level = 8; }
void gauge_raise(struct gauge *g) { g->level = (g->level + 1) % 8; }
