// expect: FALSE
// run: --bmc-incremental
#include <assert.h>
int x;
int *lookup(void);
int main(void) {
  int y, *p = lookup();
  if (!p) p = &y;
  *p = 1;
  assert(x == 0);
}
