// expect: FALSE
// run: --apply-loop-contracts --peel-first-iteration
// output: the loop invariant does not hold after an iteration
int main(void) {
  for (int i = 0; i < 9; i++) __CPROVER_loop_invariant(0 <= i && i < 5) {}
}
