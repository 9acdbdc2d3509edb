// expect: UNKNOWN
// run: --checks termination --steplimit 600M
// output: a loop or recursion is not shown to end
// no-output: ends, as
int __VERIFIER_nondet_int(void);
int main(void) {
  unsigned n = __VERIFIER_nondet_int();
  for (unsigned i = 0; i <= n; i++) {}
}
