// expect: FALSE
// run: --stop-on-fail
// output: signal 2 arrives after `first = 1`
// The handler accesses neither variable.
#include <assert.h>
#include <setjmp.h>
#include <signal.h>

static sigjmp_buf start;
static void restart(int number) { siglongjmp(start, 1); }

static volatile int first, second;
static void update(void) {
  first = 1;
  second = 1;
}

int main(void) {
  if (sigsetjmp(start, 1)) {
    assert(first == second);
    return 0;
  }
  signal(SIGINT, restart);
  update();
}
