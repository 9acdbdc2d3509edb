// expect: UNKNOWN
// output: padding of a structure
#include <assert.h>
#include <string.h>
struct item { char tag; int value; };
int main(void) {
  struct item from, to;
  memset(&from, 0xff, sizeof from);
  memset(&to, 0, sizeof to);
  to = from;
  assert(((unsigned char *)&to)[1] == 0);
}
