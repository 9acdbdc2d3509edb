// expect: FALSE
// run: --64
void reach_error(void);
long __VERIFIER_nondet_long(void);
int main(void) {
  long n = __VERIFIER_nondet_long();
  int a[2] = {0};
  return a[(__int128)1 << 64];
}
