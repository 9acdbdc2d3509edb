// expect: UNKNOWN
// run: --64 --steplimit 600M
// output: bits of an address
// The assertion fails if the program is not position-independent.
#include <assert.h>
int target;
int main(void) {
  union { unsigned halves[2]; int *pointer; } both = {.pointer = &target};
  both.halves[1] = 0;
  assert(both.pointer != &target);
}
