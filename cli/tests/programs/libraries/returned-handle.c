// expect: TRUE
// output: protocol: one 'struct tape': tape_new; then any sequence of tape_put; then tape_free
// no-output: not called
#include <stdlib.h>
struct tape { char *cells; size_t size, next; };
struct tape *tape_new(size_t size) {
  struct tape *t = size ? calloc(1, sizeof *t) : NULL;
  if (t && (t->cells = calloc(t->size = size, 1))) return t;
  free(t);
  return NULL;
}
void tape_put(struct tape *t, char c) { t->cells[t->next] = c; if (++t->next == t->size) t->next = 0; }
void tape_free(struct tape *t) { free(t->cells); free(t); }
