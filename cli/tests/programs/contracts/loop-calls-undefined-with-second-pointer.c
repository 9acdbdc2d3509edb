// expect: UNKNOWN
// run: --apply-loop-contracts
// output: code without a body that may write outside the inferred frame
void change(void *);
int main(void) {
  int x = 0;
  struct { int *p; } s = {&x};
  for (int i = 0; i < 3; i++) __CPROVER_loop_invariant(i >= 0) change(&s);
  __CPROVER_assert(x == 0, "");
}
