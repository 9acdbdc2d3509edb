// expect: FALSE
// run: --64
void reach_error(void);
long __VERIFIER_nondet_long(void);
int main(void) {
  long n = __VERIFIER_nondet_long();
  __int128 x = 1;
  if (n >= 0 && n < 128) x <<= n;
}
