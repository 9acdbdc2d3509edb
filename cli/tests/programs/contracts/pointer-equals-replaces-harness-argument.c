// expect: UNKNOWN
// run: --enforce-contract set
// output: code after an enforced call
#include <assert.h>
int cells[2];
void set(int *cell)
  __CPROVER_requires(__CPROVER_pointer_equals(cell, &cells[0]))
  __CPROVER_assigns(*cell)
{ *cell = 1; }
int main(void) {
  set(&cells[1]);
  assert(cells[1] == 0);
}
