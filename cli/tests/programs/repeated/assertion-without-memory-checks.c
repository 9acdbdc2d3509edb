// expect: FALSE
// run: --function enter --checks assertions
#include <assert.h>
static int depth;
void enter(const char *name) {
  if (name) depth++;
  assert(depth < 3);
}
