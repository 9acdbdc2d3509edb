// expect: FALSE
// run: -fwrapv --preset default
// run: -fwrapv --preset bmc-incremental
// run: -fwrapv --preset kinduction
// run: -fwrapv --preset predicate
// run: -fwrapv --preset impact
// run: -fwrapv --preset value
// run: -fwrapv --preset value-bam
// run: -fwrapv --preset predicate-bam
// run: -fwrapv --preset bmc-la
// output: signed overflow wraps around
int __VERIFIER_nondet_int(void);

int main(void) {
  int n = __VERIFIER_nondet_int();
  if (n > 0) assert(n + 1 > 0);
}
