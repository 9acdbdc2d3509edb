// expect: FALSE
// run: --enforce-contract get --steplimit 800M
// output: null-dereference
_Bool is_optional(int *p) { return __CPROVER_is_fresh(p, sizeof *p) || p == 0; }
int get(int *p) __CPROVER_requires(is_optional(p)) { return *p; }
