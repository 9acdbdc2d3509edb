// expect: FALSE
// run: --replace-all-calls
#include <assert.h>
void bump(int *p) __CPROVER_requires(__CPROVER_is_fresh(p, sizeof *p) && *p < 10) __CPROVER_assigns(*p)
  __CPROVER_ensures(*p > __CPROVER_old(*p));
int main(void) {
  int x = 10, y = 7;
  bump(&x);
  assert(1);
}
