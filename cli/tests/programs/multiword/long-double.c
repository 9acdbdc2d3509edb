// expect: TRUE
// run: --64
#include <assert.h>
int main(void) {
  long double half = 0.5L;
  int holds = half + half == 1;
  assert(holds);
  return 0;
}
