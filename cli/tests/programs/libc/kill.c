// expect: TRUE
// run: --64 --preset bmc-incremental
#include <signal.h>
void reach_error(void);
int main(void) {
  kill(0, SIGKILL);
  reach_error();
}
