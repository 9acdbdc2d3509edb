// expect: UNKNOWN
// run: --apply-loop-contracts
// output: write to a static local in a loop with a contract
#include <assert.h>
static unsigned next(void) { static unsigned count; return count++; }
int main(void) {
  for (int i = 0; i < 9; i++) __CPROVER_loop_invariant(i >= 0) { assert(next() == 0); }
}
