// expect: TRUE
// run: --stats
// output: Stage induction over calls
// `memset` makes the members bytes. The pointer among them starts null, and moves to new objects.
#include <cpa.h>
#include <string.h>

struct row { char *cells; unsigned size, key; };
cpa_type_invariant(struct row, r,
  r->key == (r->size ^ r->size >> 1) && (r->size ? cpa_is_allocated(r->cells, r->size) : !r->cells))

static void clear(struct row *r) { free(r->cells); memset(r, 0, sizeof *r); }
static void resize(struct row *r, unsigned size) {
  char *cells = malloc(size);
  if (!cells) return;
  free(r->cells);
  r->cells = cells, r->size = size, r->key = size ^ size >> 1;
}

int main(void) {
  struct row row = {0};
  while (cpa_nondet_bool())
    if (cpa_nondet_bool()) clear(&row); else resize(&row, 1 + cpa_nondet_uchar());
  if (row.key) row.cells[0] = 1;
}
