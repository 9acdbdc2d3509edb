// expect: UNKNOWN
// run: --replace-call-with-contract reset
// output: fresh argument that is a global
#include <assert.h>
int total;
void reset(int *counter)
  __CPROVER_requires(__CPROVER_is_fresh(counter, sizeof *counter))
  __CPROVER_assigns(*counter)
  __CPROVER_ensures(*counter == 0 && total == __CPROVER_old(total))
{ *counter = 0; }
int main(void) {
  total = 5;
  reset(&total);
  assert(total == 5);
}
