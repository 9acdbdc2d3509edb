// expect: UNKNOWN
// run: --verbose --no-test-cases
// output: call of 'argp_failure'
// output: proved [out-of-bounds-read] `table[own]`
// no-output: proved [out-of-bounds-read] `table[first]`
// no-output: proved [out-of-bounds-read] `table[second]`
// no-output: unreachable [
#include <argp.h>
#include <stdlib.h>
static int table[4], own = 1, first, second, seen;
static void handler(void) { seen = table[own] ^ table[first]; }
__attribute__((destructor)) static void destructor(void) { seen = table[second]; }
int main(void) {
  atexit(handler);
  first = second = rand() & 7;
  if (rand()) first = 0;
  argp_failure(0, 1, 0, "failed");
  first = second = 0;
}
