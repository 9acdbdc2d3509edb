// expect: FALSE
// run: --replace-all-calls --apply-loop-contracts
// The copy of the condition that tells whether the loop is entered has the same value as the original.
void f(void) __CPROVER_ensures(1);
int main(void) {
  void (*p)(void) = f;
  int i = 0;
  while (p == f) __CPROVER_loop_invariant(0 <= i && i <= 5) {
    if (i == 5) break;
    i++;
  }
  __CPROVER_assert(i != 5, "");
}
