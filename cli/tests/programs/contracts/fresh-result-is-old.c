// expect: FALSE
// run: --enforce-contract same
int *same(int *p)
  __CPROVER_requires(__CPROVER_is_fresh(p, sizeof *p))
  __CPROVER_ensures(__CPROVER_is_fresh(__CPROVER_return_value, sizeof *p))
{
  return p;
}
