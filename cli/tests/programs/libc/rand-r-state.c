// expect: UNKNOWN
// run: --no-test-cases
// output: 'rand_r' repeats its sequence
// The new state does not follow from the result.
#include <assert.h>
#include <stdlib.h>
int main(void) {
  unsigned seed = 5;
  int value = rand_r(&seed);
  assert(seed == 6 || seed == 6u + value);
}
