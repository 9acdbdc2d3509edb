// expect: TRUE
// run: --replace-call-with-contract bump
// output: 'bump' satisfies its contract
#include <assert.h>
void bump(int *p) __CPROVER_requires(__CPROVER_is_fresh(p, sizeof *p) && *p < 10) __CPROVER_assigns(*p)
  __CPROVER_ensures(*p > __CPROVER_old(*p));
int main(void) {
  int x = 3, y = 7;
  bump(&x);
  assert(x > 3 && y == 7);
}
