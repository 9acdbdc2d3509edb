// expect: TRUE
// run: --cc gcc -fsingle-precision-constant
// output: single-precision constants
#include <assert.h>
#include <stdlib.h>

int main(void) {
  double tenth = 0.1;
  assert(sizeof 0.1 == sizeof(float) && tenth == 0.1f && tenth != (double)0.1L);
  assert(strtod("1e16", 0) == 10000000000000000);
}
