// expect: UNKNOWN
// run: --64 --preset bmc-incremental
// output: 'raise' of the C library
#include <signal.h>
void reach_error(void);
int main(void) {
  raise(SIGKILL);
  reach_error();
}
