// A global variable that the loop may write is still outside the frame of its function.
// expect: UNKNOWN
// run: --enforce-contract f --apply-loop-contracts
// output: write that needs an assigns clause in a loop contract
int last;
void f(void) __CPROVER_assigns() {
  for (int i = 0; i < 3; i++) __CPROVER_loop_invariant(i >= 0) last = i;
}
