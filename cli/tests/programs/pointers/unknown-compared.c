// expect: FALSE
#include <assert.h>
int x;
int *lookup(void);
int main(void) {
  int *p = lookup();
  if (p == &x) *p = 1;
  assert(x == 0);
}
