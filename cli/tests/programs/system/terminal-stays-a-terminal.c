// expect: UNKNOWN
// run: --64 --preset bmc-sat
// output: a terminal only at times
#include <assert.h>
#include <unistd.h>

int main(void) {
  if (!isatty(1)) assert(!isatty(1));
}
