// expect: FALSE
// run: --64
void reach_error(void);
long __VERIFIER_nondet_long(void);
int main(void) {
  long n = __VERIFIER_nondet_long();
  long double x = n;
  if ((double)x != x) reach_error();
}
