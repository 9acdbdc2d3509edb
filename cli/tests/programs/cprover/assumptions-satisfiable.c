// expect: TRUE
// no-output: Warning
unsigned nondet_unsigned(void);
int main(void) {
  unsigned x = nondet_unsigned(), y = nondet_unsigned();
  __CPROVER_assume(x < 100 && (x > 5 ==> y == x) && (x < 100 || x == 200));
  if (x == 7) __CPROVER_assume(0);
  if (x > 100) __CPROVER_assume(x == 0);
  if (x == 3) __CPROVER_assume(y == 4); else __CPROVER_assume(y != 4);
  __CPROVER_assert(x <= 5 || y == x, "");
}
