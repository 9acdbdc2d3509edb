// expect: TRUE
// output: assumption-cuts-branch.c:7:14: `__CPROVER_assume(x < 5)` never holds
// no-output: vacuous
unsigned nondet_unsigned(void);
int main(void) {
  unsigned x = nondet_unsigned();
  if (x > 9) __CPROVER_assume(x < 5);
  __CPROVER_assert(x <= 9, "only because of the assumption");
}
