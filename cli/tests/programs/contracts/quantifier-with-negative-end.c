// expect: TRUE
// run: --enforce-contract f --checks default
#include <cpa.h>
void f(int *a, int n)
  cpa_requires(0 <= n && n < 5 && cpa_is_fresh(a, n * sizeof *a))
  cpa_requires(cpa_forall(k, 0, n - 1, a[k] <= a[k + 1]))
{}
