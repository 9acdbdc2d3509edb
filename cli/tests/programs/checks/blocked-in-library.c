// expect: UNKNOWN
// run: --verbose --steplimit 300M
// output: it may be cut off by the operation at blocked-in-library.c:
#include <stdlib.h>
static char definition[] = "A=1";
int main(void) {
  int zero = 0;
  putenv(definition);
  definition[0] = 'B';
  unsetenv("B");
  return zero ? 1 / zero : 0;
}
