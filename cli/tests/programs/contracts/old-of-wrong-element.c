// expect: FALSE
// run: --enforce-contract shift --function shift --steplimit 800M
// output: the postcondition does not hold
// Copying upwards overwrites each element before it is read.
void shift(int *v)
  __CPROVER_requires(__CPROVER_is_fresh(v, 5 * sizeof *v))
  __CPROVER_assigns(__CPROVER_object_upto(v, 5 * sizeof *v))
  __CPROVER_ensures(__CPROVER_forall { int k; (1 <= k && k < 5) ==> v[k] == __CPROVER_old(v[k - 1]) })
{
  for (int i = 1; i < 5; i++) v[i] = v[i - 1];
}
