// expect: TRUE
// run: --64 --preset absint
// An allocator keeps untyped pointers. The bounds of one that it is given do not spread to all of its results.
#include <stdlib.h>
struct owner { int id; char small[8]; int flags; } owner;
static void *spare;
static void release(void *block) { spare = block; }
static void *allocate(void) { return spare && spare != owner.small ? spare : calloc(1, sizeof owner); }
int main(void) {
  char *text = allocate();
  if (text) text[sizeof owner - 1] = 0;
  release(owner.small);
}
