// expect: FALSE
// run: --apply-loop-contracts
#include <assert.h>

int main(void) {
  goto start;
start:
  int seen = 0;
  for (int i = 0; i < 3; i++)
    __CPROVER_assigns(i)
    __CPROVER_loop_invariant(0 <= i && i <= 3)
  {
    seen = 1;
  }
  assert(seen == 0);
  return 0;
}
