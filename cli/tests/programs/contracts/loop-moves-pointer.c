// expect: UNKNOWN
// run: --apply-loop-contracts
// output: moves to another object
int main(void) {
  int a = 0, b = 1, *p = &a;
  for (int i = 0; i < 2; i++) __CPROVER_loop_invariant(i >= 0) p = &b;
  __CPROVER_assert(__CPROVER_same_object(p, &a), "");
}
