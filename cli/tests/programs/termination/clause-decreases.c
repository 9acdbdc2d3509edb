// expect: TRUE
// run: --checks default,termination --apply-loop-contracts
// No guess is this ranking function.
unsigned nondet_unsigned(void);

int main(void) {
  unsigned a = nondet_unsigned(), b = nondet_unsigned();
  while (a != b && a && b) __CPROVER_decreases(a > b ? a : b) {
    if (a > b) a -= b;
    else b -= a;
  }
}
