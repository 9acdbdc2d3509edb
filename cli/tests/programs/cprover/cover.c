// expect: TRUE
// output: is satisfied
// output: = 42
// output: `__CPROVER_cover(x == 100)` is unsatisfiable
// output: `__CPROVER_cover(1)` is unsatisfiable
#include <cpa.h>
int main(void) {
  unsigned x = cpa_nondet_uint();
  cpa_assume(x < 100);
  cpa_cover(x * 2 == 84);
  __CPROVER_cover(x == 100);
  if (0) __CPROVER_cover(1);
  cpa_assert(x < 100);
}
