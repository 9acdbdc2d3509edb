// expect: UNKNOWN
// run: --apply-loop-contracts -v
// output: proved [assertion] `__VERIFIER_assert(before == 0)`
// output: blocked [assertion] `__VERIFIER_assert(within == 0)`
// output: blocked [assertion] `__VERIFIER_assert(after == 0)`
void __VERIFIER_assert(int);
void __Unknown(void);
int before, within, after;
int main(void) {
  __VERIFIER_assert(before == 0);
  for (int i = 0; i < 3; i++) __CPROVER_loop_invariant(i >= 0) {
    __VERIFIER_assert(within == 0);
    __Unknown();
  }
  __VERIFIER_assert(after == 0);
}
