// expect: UNKNOWN
// output: padding of a structure
// Another member of a union reads the padding that an assignment has left unspecified.
#include <assert.h>
struct item { char tag; short value; };
int main(void) {
  union { struct item item; unsigned word; } slot;
  struct item one = {1, 0};
  slot.item = one;
  assert(slot.word == 1);
}
