// expect: UNKNOWN
// run: --verbose
// output: proved [out-of-bounds-write] `table[9]`
// no-output: unreachable [out-of-bounds-write]
#include <time.h>
int table[4];
int main(void) {
  // No counterexample may depend on the result of clock.
  int index = clock() & 7;
  int value = table[index];
  if (index > 3)
    table[9] = 1;
  return value;
}
