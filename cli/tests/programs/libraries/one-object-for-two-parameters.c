// expect: UNKNOWN
// run: --steplimit 500M
// output: does `cell_copy` require `to != from`?
#include <stdlib.h>
struct cell { int *value; };
struct cell *cell_new(void) { return calloc(1, sizeof(struct cell)); }
void cell_copy(struct cell *to, const struct cell *from) {
  const int *source = from->value;
  int *fresh = malloc(sizeof *fresh);
  free(to->value);
  if (fresh) *fresh = source ? *source : 0;
  to->value = fresh;
}
void cell_free(struct cell *c) { free(c->value), free(c); }
