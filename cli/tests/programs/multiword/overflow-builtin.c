// expect: TRUE
// run: --64
#include <assert.h>
int main(void) {
  long long wide = 1LL << 40;
  int narrow;
  int holds = __builtin_add_overflow(wide, 1, &narrow);
  assert(holds);
  return 0;
}
