// expect: FALSE
// run: --confirm
// output: Confirmed:
int __VERIFIER_nondet_int(void);
void __VERIFIER_assert();
int main(void) {
  int n = __VERIFIER_nondet_int();
  __VERIFIER_assert(n != 5);
}
