// expect: TRUE
// run: --64
// A relation is not checked in a half-built object, nor after a store that is not executed.
#include <cpa.h>
#include <stdlib.h>
struct list { int count, size, *items; };
cpa_type_invariant(struct list, l, l->count <= l->size)
static void clear(struct list *list) { list && (list->count = 0); }
int main(void) {
  struct list *list = malloc(sizeof *list);
  if (!list) return 1;
  list->size = 4;
  if (!(list->items = malloc(4 * sizeof *list->items))) return 1;
  list->count = 0;
  clear(NULL);
}
