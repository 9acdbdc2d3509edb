// expect: UNKNOWN
// run: --bmc-incremental --function entry
// output: pointer from outside the program
#include <assert.h>
int *__VERIFIER_nondet_pointer(void);
void entry(void) {
  int *a = __VERIFIER_nondet_pointer(), *b = __VERIFIER_nondet_pointer();
  *a = 1;
  *b = 2;
  assert(*a == 1);
}
