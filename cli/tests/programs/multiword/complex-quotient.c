// expect: UNKNOWN
// output: complex quotient
// run: --64
void reach_error(void);
long __VERIFIER_nondet_long(void);
int main(void) {
  long n = __VERIFIER_nondet_long();
  double _Complex z = 1 / (2.0 + 1.0i);
  if (__real__ z > 1) reach_error();
}
