// expect: UNKNOWN
// run: --no-test-cases --verbose
// output: distance of different objects
// no-output: proved [assertion]
#include <assert.h>
#include <stdint.h>
int a, b;
int main(void) {
  uintptr_t distance = (uintptr_t)&b - (uintptr_t)&a;
  *(int *)((uintptr_t)&a + distance) = 1;
  assert(b == 0);
}
