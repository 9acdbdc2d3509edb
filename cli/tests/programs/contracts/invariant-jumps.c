// The invariant is evaluated in three places, and its label would join them.
// expect: UNKNOWN
// run: --apply-loop-contracts
// output: clause with 'goto' or 'return'
int main(void) {
  for (int i = 0; i < 3; i++) __CPROVER_loop_invariant(({ goto holds; holds: 1; })) {}
  __CPROVER_assert(0, "reached");
}
