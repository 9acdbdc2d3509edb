// expect: UNKNOWN
// run: --checks assertions --function update --preset bmc
// output: which object a pointer from outside the program points to
#include <assert.h>
static int counter;
static void clear(int *p) { *p = 0; }
int *__VERIFIER_nondet_pointer(void);
void update(void) {
  int *p = __VERIFIER_nondet_pointer();
  clear(&counter);
  *p = 1;
  assert(counter == 0);
}
