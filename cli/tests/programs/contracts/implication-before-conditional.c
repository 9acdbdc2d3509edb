// expect: TRUE
// run: --enforce-contract pick
// The condition is `(a ==> b)`, and a statement expression may be a whole clause.
int pick(int a, int b)
  __CPROVER_ensures(a ==> b ? __CPROVER_return_value == 1 : __CPROVER_return_value == 2)
  __CPROVER_ensures(({ int least = 1; __CPROVER_return_value >= least; }))
{
  return !a || b ? 1 : 2;
}
