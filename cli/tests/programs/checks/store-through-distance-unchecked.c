// expect: UNKNOWN
// run: --checks assertions
// output: an access through an integer that has left its object
#include <assert.h>
#include <stdint.h>
int a, b;
int main(void) {
  uintptr_t distance = (uintptr_t)&b - (uintptr_t)&a;
  if (distance < 100 || -distance < 100) {
    *(int *)((uintptr_t)&a + distance) = 1;
    assert(b == 0);
  }
}
