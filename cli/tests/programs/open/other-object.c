// expect: TRUE
// output: only what its arguments reach
#include <assert.h>
void get(int *);
void wrap(int *p) { get(p); }
int main(void) {
  int x = 0, y;
  wrap(&y);
  y = 1;
  wrap(&x);
  assert(y == 1);
}
