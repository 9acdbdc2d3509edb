// expect: UNKNOWN
// run: --64 --checks division --steplimit 400M
// output: comparison of an address with an input
// The address of `x` fits into an `int` in some placements, as in a program that is linked with -no-pie.
int __VERIFIER_nondet_int(void);
int x = 1;
int main(void) {
  int *guess = (int *)(long)__VERIFIER_nondet_int();
  if (guess != &x) return 0;
  *guess = 0;
  return 1 / x;
}
