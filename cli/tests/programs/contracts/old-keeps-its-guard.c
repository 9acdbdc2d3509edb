// expect: TRUE
// run: --enforce-contract keep --function keep
void keep(unsigned n) __CPROVER_requires(n < 9)
  __CPROVER_ensures(__CPROVER_forall { unsigned k; k < n ==> __CPROVER_old(k < n && 100 / n > 0) }) {}
