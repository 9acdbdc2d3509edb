// expect: UNKNOWN
// output: incomplete analysis
// run: --checks assertions --preset absint --option loopabs.enabled=true --option loopabs.strategies=c
// The assertion fails. The value of `bits` is no number that a summary could state.
#include <assert.h>
#include <stdint.h>
int cell;
int main(void) {
  uintptr_t bits = 0;
  for (unsigned i = 0; i < 10; i++) bits = (uintptr_t)&cell - 8;
  *(int *)(bits + 8) = 1;
  assert(cell == 0);
}
