// expect: TRUE
// run: --64 --enforce-contract shift --function shift
// A compiled test against a copy of the array passes (CBMC cannot express it either).
void shift(int *v)
  __CPROVER_requires(__CPROVER_is_fresh(v, 5 * sizeof *v))
  __CPROVER_assigns(__CPROVER_object_upto(v, 5 * sizeof *v))
  __CPROVER_ensures(__CPROVER_forall { int k; (1 <= k && k < 5) ==> v[k] == __CPROVER_old(v[k - 1]) })
{
  for (int i = 4; i > 0; i--) v[i] = v[i - 1];
}
