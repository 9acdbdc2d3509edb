// expect: TRUE
// run: --enforce-contract f
// output: unsatisfiable-precondition.c:7:3: the precondition of 'f' is unsatisfiable
// output: TRUE is vacuous
int f(int n)
  __CPROVER_requires(n > 5)
  __CPROVER_requires(n < 3)
  __CPROVER_ensures(__CPROVER_return_value == 1)
{ return 0; }
