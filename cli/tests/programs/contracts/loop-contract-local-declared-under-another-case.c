// expect: FALSE
// run: --apply-loop-contracts
#include <assert.h>

int main(void) {
  int mode = 1;
  switch (mode) {
  case 0:;
    int sum;
    break;
  default:
    sum = 0;
    for (int i = 0; i < 3; i++)
      __CPROVER_assigns(i)
      __CPROVER_loop_invariant(0 <= i && i <= 3)
    {
      sum += 2;
    }
    assert(sum == 0);
  }
  return 0;
}
