// expect: UNKNOWN
// run: --64 --preset bmc-incremental
// output: 'kill' of the C library
#include <signal.h>
void reach_error(void);
int main(void) {
  kill(0, SIGKILL);
  reach_error();
}
