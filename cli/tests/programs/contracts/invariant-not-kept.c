// expect: FALSE
// run: --apply-loop-contracts
int main(void) {
  unsigned n, i = 0;
  while (i < n) __CPROVER_loop_invariant(i < 5) __CPROVER_decreases(n - i) { i++; }
}
