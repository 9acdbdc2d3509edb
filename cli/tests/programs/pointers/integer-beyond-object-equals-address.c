// expect: UNKNOWN
// output: bits of an address
// The sum is an integer, so it may leave `a`, and the linker may place `b` there.
#include <assert.h>
#include <stdint.h>
int a, b;
int main(void) {
  uintptr_t beyond = (uintptr_t)&a + 8;
  assert(beyond != (uintptr_t)&b);
}
