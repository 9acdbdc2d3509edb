// expect: UNKNOWN
// run: --steplimit 150M
// output: open clock_late: division by zero at
// output: proved clock_early, clock_init, clock_tick
// A check in a helper is proved for one of its callers. The other fails it after very many calls.
#include <cpa.h>

struct clock { unsigned long long time; };
cpa_type_invariant(struct clock, c, c->time % 2 == 0)

static int share(unsigned long long parts) { return 100 / parts; }

void clock_init(struct clock *c) { c->time = 0; }
void clock_tick(struct clock *c) { c->time += 2; }
int clock_early(struct clock *c) { return share(c->time - 1); }
int clock_late(struct clock *c) { return share(c->time - (1ULL << 40)); }
