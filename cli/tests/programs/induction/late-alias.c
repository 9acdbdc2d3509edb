// expect: UNKNOWN
// run: --steplimit 150M
// output: may not preserve `*b->cell == 0`
// Two pointers to new objects may be equal, however late.
#include <cpa.h>

struct box { char *cell; };
static char *fresh(void) { char *cell = calloc(1, 1); cpa_assume(cell); return cell; }

cpa_type_invariant(struct box, b, *b->cell == 0)

int main(void) {
  struct box box = {fresh()};
  char *other = fresh();
  for (unsigned long time = 0; cpa_nondet_bool(); time++) {
    *other = 1;
    if (cpa_nondet_bool()) continue;
    box.cell = fresh();
    other = time == 1UL << 40 ? box.cell : fresh();
  }
}
