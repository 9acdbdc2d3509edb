// expect: UNKNOWN
// run: --checks termination --timelimit 3s
// output: a loop or recursion is not shown to end
// no-output: ends, as
int __VERIFIER_nondet_int(void);
int main(void) {
  while (__VERIFIER_nondet_int()) {}
}
