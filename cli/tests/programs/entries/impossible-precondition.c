// expect: TRUE
// run: --function reset
// output: TRUE is vacuous
#include <assert.h>
void reset(int *first, int *second) {
  assert(first == second);
  *first = *second;
}
