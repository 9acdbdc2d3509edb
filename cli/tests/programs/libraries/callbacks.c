// expect: TRUE
// output: 'allocate' of each 'struct heap' points to a function that allocates or fails
// output: 'release' of each 'struct heap' points to a function that frees
// output: 'compare' points to a function that changes nothing and returns any value
// output: 'from' is a second object
#include <stddef.h>
struct heap { void *(*allocate)(void *context, size_t size); void (*release)(void *context, void *); };
typedef struct best { const struct heap *heap; void *item; } *best;
best best_new(const struct heap *heap) {
  best b = heap->allocate(NULL, sizeof *b);
  if (!b) return NULL;
  b->heap = heap;
  b->item = NULL;
  return b;
}
void best_offer(best b, void *item, int (*compare)(void *, void *)) {
  if (compare(item, b->item) > 0) b->item = item;
}
void best_copy(best b, best from) { b->item = from->item; }
void best_free(best b) { b->heap->release(NULL, b); }
