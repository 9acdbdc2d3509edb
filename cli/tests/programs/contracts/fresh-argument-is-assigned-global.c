// expect: UNKNOWN
// run: --replace-call-with-contract record
// output: fresh argument that is a global
#include <assert.h>
int total;
void record(int *slot)
  __CPROVER_requires(__CPROVER_is_fresh(slot, sizeof *slot))
  __CPROVER_assigns(*slot, total)
  __CPROVER_ensures(*slot == 1 && total == 2)
{ *slot = 1; total = 2; }
int nondet_int(void);
int main(void) {
  int own, *p = &own;
  if (nondet_int()) p = &total;
  record(p);
  assert(*p == 1);
}
