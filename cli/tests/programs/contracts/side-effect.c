// expect: ERROR
// run: --enforce-contract f
// output: side-effect.c:5:
// output: a side effect in a contract
void f(int n) __CPROVER_requires(n = 0) {}
