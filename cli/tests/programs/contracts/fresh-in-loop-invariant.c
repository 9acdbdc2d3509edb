// expect: UNKNOWN
// run: --apply-loop-contracts
// output: is_fresh in a loop invariant
#include <assert.h>
int main(void) {
  int mine = 0, *cell = &mine;
  for (int i = 0; i < 2; i++)
    __CPROVER_assigns(i)
    __CPROVER_loop_invariant(0 <= i && i <= 2 && __CPROVER_is_fresh(cell, sizeof *cell))
  {}
  *cell = 1;
  assert(mine == 0);
}
