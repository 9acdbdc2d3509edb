// expect: TRUE
// no-output: Warning
int __VERIFIER_nondet_int(void);

int main(void) {
  int n = __VERIFIER_nondet_int();
  __ESBMC_assume(n > 5);
  __CPROVER_assert(n != 5, "not five");
  __CPROVER_assert(1, "folded");
}
