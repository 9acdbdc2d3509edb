// expect: FALSE
// run: --64
// output: is not checked at
// The increment of a `_Bool` cannot be undone, so its check must not change its value.
#include <assert.h>
#include <cpa.h>
_Bool seen;
cpa_global_invariant(seen <= 1)
int main(void) {
  seen = 1;
  assert(!seen++);
}
