// expect: TRUE
// output: any sequence of cell_get; then cell_destroy
// Only a run shows that `cell_destroy` frees the object.
#include <stdlib.h>
struct cell { void (*give_back)(void *); int value; };
int cell_create(struct cell **result) {
  struct cell *c = malloc(sizeof *c);
  if (!c) return -1;
  c->give_back = free;
  c->value = 0;
  *result = c;
  return 0;
}
int cell_get(struct cell *c) { return c->value; }
void cell_destroy(struct cell **c) { (*c)->give_back(*c); *c = NULL; }
