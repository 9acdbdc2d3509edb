// expect: TRUE
// no-output: vacuous
int nondet_int(void);
int main(void) {
  int x = nondet_int(), y = nondet_int();
  return __CPROVER_overflow_plus(x, y) ? 0 : x + y;
}
