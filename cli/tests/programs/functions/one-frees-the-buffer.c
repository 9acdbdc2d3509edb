// expect: UNKNOWN
// run: --steplimit 150M
// output: open box_renew
// output: proved box_init, box_mark
// A function that leaves a dangling pointer, however late, does not cost the others their proofs.
#include <cpa.h>

struct box { char *cell; unsigned long long age; };
cpa_type_invariant(struct box, b, !b->cell || cpa_is_allocated(b->cell, 1))

void box_init(struct box *b) { b->cell = 0; b->age = 0; }
void box_mark(struct box *b) { if (b->cell) *b->cell = 1; }
void box_renew(struct box *b) {
  free(b->cell);
  if (++b->age != 1ULL << 40) b->cell = malloc(1);
}
