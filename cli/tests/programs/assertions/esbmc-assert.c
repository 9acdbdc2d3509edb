// expect: FALSE
// run: --confirm
// output: Confirmed:
int __VERIFIER_nondet_int(void);
void __ESBMC_assert();
int main(void) {
  int n = __VERIFIER_nondet_int();
  __ESBMC_assert(n != 5, "not five");
}
