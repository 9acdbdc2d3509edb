// After a break, the frame of the function is current again.
// expect: FALSE
// run: --enforce-contract f --apply-loop-contracts
// output: outside-frame
int last;
void f(void) __CPROVER_assigns() {
  for (int i = 0; i < 3; i++) __CPROVER_loop_invariant(i >= 0) if (i == 1) break;
  last = 1;
}
