// expect: TRUE
// run: -fwrapv --checks assertions,overflow
// run: -fwrapv --checks assertions,overflow --value-bam
int __VERIFIER_nondet_int(void);
int zero(int n) { return n == 0 ? 0 : 2 * zero(n - 1); }
int main(void) {
  int n = __VERIFIER_nondet_int();
  assert(zero(n) == 0);
}
