// expect: FALSE
// run: --confirm
// output: Confirmed
#include <assert.h>
#include <signal.h>

int main(void) {
  signal(SIGTERM, SIG_IGN);
  raise(SIGTERM);
  assert(0);
}
