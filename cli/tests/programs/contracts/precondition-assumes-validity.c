// expect: UNKNOWN
// run: --enforce-contract f
// output: use is_fresh
void f(int *p) __CPROVER_requires(!p || __CPROVER_rw_ok(p, sizeof *p)) {
  if (p) p[1] = 2;
}
