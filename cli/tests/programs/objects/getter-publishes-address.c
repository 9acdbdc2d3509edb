// expect: FALSE
// run: --checks assertions --function update
#include <assert.h>
static int counter;
int *counter_address(void) { return &counter; }
void update(int *p) {
  counter = 0;
  *p = 1;
  assert(counter == 0);
}
