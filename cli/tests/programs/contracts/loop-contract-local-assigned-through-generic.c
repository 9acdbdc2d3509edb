// expect: FALSE
// run: --apply-loop-contracts
#include <assert.h>

#define TOTAL(x) _Generic((x), int: small, long: large)

int main(void) {
  int small = 0;
  long large = 0;
  for (int i = 0; i < 3; i++)
    __CPROVER_assigns(i)
    __CPROVER_loop_invariant(0 <= i && i <= 3)
  {
    TOTAL(i) = 1;
  }
  assert(small == 0);
  return 0;
}
