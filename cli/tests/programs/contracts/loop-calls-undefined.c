// expect: UNKNOWN
// run: --apply-loop-contracts
// output: code without a body that may write outside the frame
void change(int *);
int main(void) {
  int x = 0;
  for (int i = 0; i < 3; i++) __CPROVER_assigns(i) __CPROVER_loop_invariant(i >= 0) change(&x);
  __CPROVER_assert(x == 0, "");
}
