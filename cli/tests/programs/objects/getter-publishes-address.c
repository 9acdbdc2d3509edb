// expect: FALSE
// run: --checks assertions --function update
#include <assert.h>
static int counter;
int *counter_address(void) { return &counter; }
int *__VERIFIER_nondet_pointer(void);
void update(void) {
  int *p = __VERIFIER_nondet_pointer();
  counter = 0;
  *p = 1;
  assert(counter == 0);
}
