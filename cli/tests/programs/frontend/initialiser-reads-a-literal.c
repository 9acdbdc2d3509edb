// expect: TRUE
// GCC and clang take an element of a string literal for a constant. Descriptors of USB devices rely on that.
#include <assert.h>
unsigned short serial[] = {"v1"[0], "v1"[1]};
int main(void) {
  static char second = "ab"[1];
  assert(serial[0] == 'v' && serial[1] == '1' && second == 'b');
}
