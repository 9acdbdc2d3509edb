// expect: FALSE
// run: --stop-on-fail
#include <assert.h>
#include <setjmp.h>
#include <signal.h>

static sigjmp_buf start;
static void restart(int number) { siglongjmp(start, 1); }

int main(void) {
  int step = 0;
  if (sigsetjmp(start, 1)) {
    assert(step == 0 || step == 1);
    return 0;
  }
  signal(SIGINT, restart);
  step = 1;
}
