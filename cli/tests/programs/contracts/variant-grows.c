// expect: FALSE
// run: --apply-loop-contracts
int main(void) {
  unsigned n, i = 0;
  while (i < n) __CPROVER_loop_invariant(i <= n) __CPROVER_decreases(i) { i++; }
}
