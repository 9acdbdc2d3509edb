// expect: UNKNOWN
// run: --apply-loop-contracts
// output: checked clause that may not terminate
int main(void) {
  for (int i = 0; i < 3; i++) __CPROVER_loop_invariant(({ for (;;) {} 1; })) {}
  __CPROVER_assert(0, "reached");
}
