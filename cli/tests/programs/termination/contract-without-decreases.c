// expect: UNKNOWN
// run: --checks default,termination --apply-loop-contracts
// output: a loop whose contract has no clause 'decreases'
int main(void) {
  while (1) __CPROVER_loop_invariant(1) {}
}
