// expect: UNKNOWN
// output: may change
#include <assert.h>
struct s { int *p; };
void use(struct s);
int main(void) {
  int x = 0;
  struct s s = {&x};
  use(s);
  assert(x == 0);
}
