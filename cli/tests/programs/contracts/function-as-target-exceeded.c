// expect: FALSE
// run: --enforce-contract f
// output: outside-frame
void first(char *data, int n) { if (n > 0) __CPROVER_object_upto(data, 1); }
void both(char *data, int n) { first(data, n); first(data + 2, 1); }
void f(char *data, int n)
  __CPROVER_requires(__CPROVER_is_fresh(data, 4))
  __CPROVER_assigns(both(data, n))
{
  if (n >= 0) data[0] = 1;
  data[2] = 1;
}
