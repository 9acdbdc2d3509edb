// expect: UNKNOWN
// run: --64 --checks division --timelimit 2s
// output: bits of an address
// The address of `x` fits into an `int` in some placements, as in a program that is linked with -no-pie.
int __VERIFIER_nondet_int(void);
int x;
int main(void) {
  int *guess = (int *)(long)__VERIFIER_nondet_int();
  return guess == &x ? 1 / x : 0;
}
