// expect: FALSE
// run: --function step
#include <assert.h>
static int steps;
void step(void) {
  assert(steps < 3);
  steps++;
}
