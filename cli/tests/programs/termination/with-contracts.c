// expect: ERROR
// run: --checks termination --apply-loop-contracts
// output: termination cannot be checked with contracts
int main(void) {
  while (1) __CPROVER_loop_invariant(1) {}
}
