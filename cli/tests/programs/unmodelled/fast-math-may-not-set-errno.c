// expect: UNKNOWN
// run: -fno-math-errno --steplimit 600M
// output: errno
#include <assert.h>
#include <errno.h>
#include <math.h>
int main(void) {
  errno = 0;
  sqrt(-1.0);
  assert(errno == EDOM);
}
