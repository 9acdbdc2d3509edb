// expect: FALSE
// run: --apply-loop-contracts
// output: the clause `decreases` does not hold
int main(void) {
  for (int i = 0; i < 9; i++) __CPROVER_loop_invariant(0 <= i && i <= 9) __CPROVER_decreases(i) {}
}
