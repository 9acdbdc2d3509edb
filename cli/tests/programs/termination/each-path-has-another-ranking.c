// expect: UNKNOWN
// run: --checks termination --steplimit 600M
// output: a loop or recursion is not shown to end
// no-output: ends, as
int __VERIFIER_nondet_int(void);
int main(void) {
  int x = 5, y = 5;
  while (x > 0 && y > 0) {
    if (__VERIFIER_nondet_int()) x--, y++;
    else y--, x++;
  }
}
