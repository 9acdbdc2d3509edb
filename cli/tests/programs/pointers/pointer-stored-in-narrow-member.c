// expect: TRUE
// run: --64 --function harness
// CBMC 6.6 proves it, and so does a run: the member is overwritten before it is read.
#include <assert.h>
#include <stdlib.h>
struct item { char *name; char *space; unsigned flags; };
void reset(struct item *it) { free(it->name); it->flags = 0; it->name = it->space = NULL; }
void harness(void) {
  struct item it;
  it.name = malloc(4);
  it.flags = (unsigned)(size_t)malloc(4);
  reset(&it);
  assert(it.flags == 0);
}
