// expect: FALSE
// run: --confirm --replace-function get=wrapper --replace-function malloc=none
// output: Confirmed:
#include <cpa.h>
long get(int), sum(void);
static long wrapper(int x) { return get(x) + 10; }
int main(void) { cpa_assert(malloc(1) || sum() != 26); }
void *none(size_t size) { return 0; }
