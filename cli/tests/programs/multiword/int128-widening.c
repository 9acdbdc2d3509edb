// expect: TRUE
// run: --64
void reach_error(void);
long __VERIFIER_nondet_long(void);
int main(void) {
  long n = __VERIFIER_nondet_long();
  __int128 x = n, y = x * x;
  if (x + 1 <= n || -x + n) reach_error();
  if (n >= 0 && n < 127) y = (__int128)1 << n;
}
