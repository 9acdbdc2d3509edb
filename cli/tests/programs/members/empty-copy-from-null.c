// expect: UNKNOWN
// run: --64 --preset absint
// output: [null-dereference]
// output: [division-by-zero]
// Real programs survive the copy, so the code after it is not dead.
#include <stdio.h>
#include <string.h>
char buffer[8], *old;
size_t size;
int main(void) {
  memcpy(buffer, old, size);
  return 1 / getchar();
}
