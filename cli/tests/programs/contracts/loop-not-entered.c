// expect: TRUE
// run: --apply-loop-contracts
int main(void) {
  unsigned n, i = 9;
  while (i < n) __CPROVER_loop_invariant(i <= n) __CPROVER_decreases(n - i) { i++; }
}
