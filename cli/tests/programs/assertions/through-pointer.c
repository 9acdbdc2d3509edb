// expect: FALSE
void __VERIFIER_assert(int);
int main(void) {
  void (*check)(int) = __VERIFIER_assert;
  check(1);
  check(0);
}
