// expect: TRUE
// run: --64 --link-as-goto-cc --function harness
// Not ISO C, but goto-cc lets a stub replace an inline function of a header that it includes; CBMC 6.6 proves it.
static inline int next(volatile int *p) { return __atomic_fetch_add(p, 1, 5); }
int next(int *p) { return (*p)++; }
void harness(void) { int n = 1; next(&n); __CPROVER_assert(n == 2, "incremented"); }
