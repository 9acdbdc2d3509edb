// expect: FALSE
// run: --confirm
// output: Confirmed
#include <assert.h>
#include <signal.h>
#include <unistd.h>

int main(void) {
  signal(SIGTERM, SIG_IGN);
  kill(getpid(), SIGTERM);
  assert(0);
}
