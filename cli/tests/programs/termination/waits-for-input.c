// expect: UNKNOWN
// run: --checks termination --steplimit 600M
// output: a loop waits for input
// no-output: ends, as
int __VERIFIER_nondet_int(void);
int main(void) {
  while (__VERIFIER_nondet_int()) {}
}
