// expect: UNKNOWN
// output: warning[division-by-zero]: possible division by zero
// output: `sysconf(_SC_PAGESIZE)` at
// no-output: `getpid()` at
// The divisor depends on `sysconf` only through a branch, and not on `getpid`.
#include <unistd.h>

int process, divisor = 1;

int main(void) {
  process = getpid();
  if (sysconf(_SC_PAGESIZE) == 3) divisor = 0;
  return 100 / divisor;
}
