// expect: TRUE
// run: --64
// run: --32
void reach_error(void);
long __VERIFIER_nondet_long(void);
int main(void) {
  long n = __VERIFIER_nondet_long();
  struct { char c; long double x; } s = {0, n}, *p = &s;
  if ((long)p->x != n) reach_error();
}
