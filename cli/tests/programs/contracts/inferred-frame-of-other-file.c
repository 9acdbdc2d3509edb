// The frame has the static variable of another file, which the loop cannot name.
// expect: FALSE
// run: --apply-loop-contracts
unsigned next(void);
int main(void) {
  for (int i = 0; i < 3; i++) __CPROVER_loop_invariant(i >= 0) __CPROVER_assert(next() == 0, "");
}
