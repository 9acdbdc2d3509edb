// expect: FALSE
unsigned nondet_unsigned(void);
int main(void) {
  unsigned x = nondet_unsigned(), y = nondet_unsigned();
  __CPROVER_assume((x == 1 || x == 2 || x == 3) && (x == 1 ==> y == 0));
  __CPROVER_assert(x != 3 || y == 0, "");
}
