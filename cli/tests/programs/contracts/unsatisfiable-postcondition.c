// expect: TRUE
// run: --replace-all-calls
// output: unsatisfiable-postcondition.c:9:38: the postcondition of 'below' is unsatisfiable
// no-output: postcondition.c:8
unsigned below(unsigned n) __CPROVER_ensures(__CPROVER_return_value < n);
int nondet_int(void);
int main(void) {
  __CPROVER_assert(below(5) < 5, "");
  if (nondet_int()) __CPROVER_assert(below(0) == 9, "");
}
