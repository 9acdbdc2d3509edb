// expect: TRUE
// run: --64 -std=gnu17
// Before C23 these are ordinary identifiers.
#include <assert.h>
static int constexpr;
static int twice(int thread_local) { return thread_local * 2; }

int main(void) {
  constexpr = 2;
  assert(twice(constexpr) == constexpr * constexpr);
  return 0;
}
