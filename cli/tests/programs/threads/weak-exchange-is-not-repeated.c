// expect: FALSE
// run: --target arm-none-eabi
void __VERIFIER_assert(int);

int main(void) {
  int state = 0, expected = 0;
  __atomic_compare_exchange_n(&state, &expected, 1, 1, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST);
  __VERIFIER_assert(state == 1);
}
