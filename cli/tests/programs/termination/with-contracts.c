// expect: ERROR
// run: --checks termination --apply-loop-contracts
// output: --checks assertions,termination
int main(void) {
  while (1) __CPROVER_loop_invariant(1) {}
}
