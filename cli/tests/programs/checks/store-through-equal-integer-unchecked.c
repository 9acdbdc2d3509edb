// expect: UNKNOWN
// run: --checks assertions
// output: an access through an integer that has left its object
// `address` is compared as an integer, although it is also used as a pointer.
#include <assert.h>
#include <stdint.h>
int a, b;
int main(void) {
  for (int distance = -8; distance <= 8; distance += 4) {
    uintptr_t address = (uintptr_t)&a + distance;
    if (address == (uintptr_t)&b) *(int *)address = 1;
  }
  assert(b == 0);
}
