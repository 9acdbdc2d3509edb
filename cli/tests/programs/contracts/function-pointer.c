// expect: TRUE
// run: --enforce-contract apply
int positive(void) __CPROVER_ensures(__CPROVER_return_value > 0);
int apply(int (*f)(void)) __CPROVER_requires(__CPROVER_obeys_contract(f, positive))
  __CPROVER_ensures(__CPROVER_return_value >= 0) { return f() - 1; }
