// expect: TRUE
// run: --64
// The checks before and after a store change neither its value nor the order of its steps.
#include <assert.h>
#include <cpa.h>
int top, size = 9;
cpa_global_invariant(0 <= top && top <= size)
static int reset(void) { return top = 2; }
int main(void) {
  top += reset();
  assert(top-- == 4 && top == 3);
}
