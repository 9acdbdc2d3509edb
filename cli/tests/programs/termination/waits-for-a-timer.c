// expect: UNKNOWN
// run: --checks termination --steplimit 600M
// output: a loop or recursion is not shown to end
// no-output: ends, as
#include <unistd.h>
int main(void) {
  alarm(1);
  for (;;) {}
}
