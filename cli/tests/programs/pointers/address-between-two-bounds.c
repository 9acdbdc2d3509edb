// expect: UNKNOWN
// run: --64 --checks division --no-test-cases
// output: bits of an address
// Comparisons for order reveal an address, so the store may change `x`.
unsigned long __VERIFIER_nondet_ulong(void);
int x = 1;
int main(void) {
  unsigned long guess = __VERIFIER_nondet_ulong();
  if (guess < (unsigned long)&x || guess > (unsigned long)&x) return 0;
  *(int *)guess = 0;
  return 1 / x;
}
