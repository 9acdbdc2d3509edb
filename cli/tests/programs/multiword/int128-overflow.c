// expect: FALSE
// run: --64 --checks overflow
void reach_error(void);
long __VERIFIER_nondet_long(void);
int main(void) {
  long n = __VERIFIER_nondet_long();
  __int128 x = n;
  x = x * x * 4;
}
