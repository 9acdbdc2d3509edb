// expect: TRUE
// output: `__CPROVER_r_ok(v->data, v->size)` never holds where the assumption needs it
#include <stdlib.h>
struct view { char *data; unsigned size; };
int main(void) {
  struct view *v = malloc(sizeof *v);
  if (!v) return 0;
  __CPROVER_assume(v->size == 0 || __CPROVER_r_ok(v->data, v->size));
  __CPROVER_assert(v->size == 0, "only empty views");
}
