// expect: FALSE
// run: --preset default
// run: --preset bmc-incremental
// run: --preset kinduction
// run: --preset predicate
// run: --preset impact
// run: --preset value
// run: --preset value-bam
// run: --preset predicate-bam
// run: --preset bmc-la
// output: signed overflow wraps around
int __VERIFIER_nondet_int(void);

int main(void) {
  int n = __VERIFIER_nondet_int();
  if (n > 0) assert(n + 1 > 0);
}
