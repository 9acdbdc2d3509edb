// expect: UNKNOWN
// run: --no-test-cases --steplimit 100M --verbose
// output: child of 'vfork'
// no-output: proved [out-of-bounds-read] `reasons[failure]`
// The child may change the variables of the function that calls `vfork`.
#include <unistd.h>

static const char *reasons[4];
int main(void) {
  volatile int failure = 0;
  if (vfork() == 0) {
    failure = 4;
    _exit(1);
  }
  return !reasons[failure];
}
