// expect: UNKNOWN
// run: --steplimit 600M
// output: padding of a structure
#include <assert.h>
#include <string.h>
struct item { char tag; int value; };
int main(void) {
  struct item from, to;
  memset(&from, 0x55, sizeof from);
  to = from;
  assert(memcmp(&from, &to, sizeof to) == 0);
}
