// expect: TRUE
// run: --enforce-contract f
static int counts(unsigned n) { for (unsigned i = 0; i < n; i++) {} return 1; }
void f(unsigned n) __CPROVER_assigns() __CPROVER_ensures(counts(n)) {}
