// expect: UNKNOWN
// run: --enforce-contract set
// output: code after an enforced call
#include <assert.h>
void set(int *cell)
  __CPROVER_requires(__CPROVER_is_fresh(cell, sizeof *cell))
  __CPROVER_assigns(*cell)
  __CPROVER_ensures(*cell == 1)
{ *cell = 1; }
int main(void) {
  int mine = 0;
  set(&mine);
  assert(mine == 0);
}
