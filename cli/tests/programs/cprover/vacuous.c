// expect: TRUE
// output: TRUE is vacuous
int nondet_int(void);
int main(void) {
  int x = nondet_int();
  __CPROVER_assume(x > 1 && x < 2);
  __CPROVER_assert(x == 7, "never tested");
}
