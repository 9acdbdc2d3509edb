// expect: UNKNOWN
// run: --enforce-contract keep --function keep --steplimit 600M
// output: earlier value behind a pointer that depends on a quantified variable
void keep(int **v)
  __CPROVER_requires(__CPROVER_is_fresh(v, sizeof *v) && __CPROVER_is_fresh(v[0], sizeof **v))
  __CPROVER_ensures(__CPROVER_forall { unsigned k; k < 1 ==> *v[k] == __CPROVER_old(*v[k]) })
{}
