// expect: TRUE
// no-output: vacuous
int __CPROVER_uninterpreted_f(int), nondet_int(void);
int main(void) {
  int x = nondet_int(), y = nondet_int();
  __CPROVER_assert(x == y ==> __CPROVER_uninterpreted_f(x) == __CPROVER_uninterpreted_f(y), "congruence");
}
