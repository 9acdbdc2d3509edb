// expect: TRUE
// run: --64 --preset bmc-la
// run: --64 --preset value-la
#include <assert.h>
int main(void) {
  int x = 0;
#pragma GCC unroll 4
  while (x < 100000) x++;
  assert(x >= 100000);
}
