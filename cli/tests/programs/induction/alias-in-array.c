// expect: UNKNOWN
// run: --steplimit 150M
// output: there is no proof by induction
// A pointer from an array may point to the object that the invariant describes.
#include <cpa.h>

struct box { char *cell; };
static char *fresh(void) { char *cell = calloc(1, 1); cpa_assume(cell); return cell; }

cpa_type_invariant(struct box, b, *b->cell == 0)

int main(void) {
  struct box box = {fresh()};
  static char *all[256];
  for (unsigned long time = 0; cpa_nondet_bool(); time++) {
    if (cpa_nondet_bool()) all[cpa_nondet_uchar()] = box.cell = fresh();
    else if (time == 1UL << 40 && all[7]) *all[7] = 1;
  }
}
