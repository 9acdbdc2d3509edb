// expect: TRUE
// run: --64
#include <stdlib.h>
struct channel { unsigned long events; void *owner; };
struct owner { char *name; unsigned long id; };
static void *maybe(size_t size) { _Bool ok; return ok ? malloc(size) : 0; }
int main(void) {
  struct channel *c = maybe(sizeof *c);
  struct owner *o = maybe(sizeof *o);
  if (!c || !o) return 0;
  c->owner = o;
  o->name = maybe(4);
  unsigned long kind = (c->events >> 8) & 15;
  __CPROVER_assert((kind & 0xff000000u) == 0, "no reserved bit");
}
