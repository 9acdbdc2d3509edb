// expect: TRUE
// run: --preset predicate-abelf
// Weakest preconditions would accumulate the effect of every later call.
#include <assert.h>
static int total;
static int pick(int k) { return k > 2 ? 2 : 1; }
static void add(int k) { total += pick(k); }
int main(void) {
  add(0); add(1); add(2); add(3); add(4);
  add(0); add(1); add(2); add(3); add(4);
  assert(total == 14);
}
