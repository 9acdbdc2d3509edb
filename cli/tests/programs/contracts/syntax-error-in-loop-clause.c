// expect: ERROR
// run:
// run: --apply-loop-contracts
// output: Parsing failed
// The body that the parser leaves empty must not pass for the function.
int main(void) {
  for (int i = 0; i < 3; i++) __CPROVER_loop_invariant(i <= * / 3) {}
  __CPROVER_assert(0, "reached");
}
