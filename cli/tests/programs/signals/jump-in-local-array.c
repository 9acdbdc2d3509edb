// expect: FALSE
// The frame of `main` outlasts the jump, although it does not call `sigsetjmp` itself.
#include <assert.h>
#include <setjmp.h>
#include <signal.h>
#include <unistd.h>

static sigjmp_buf start;
static void restart(int number) { siglongjmp(start, 1); }

static void fill(volatile int *pair) {
  if (sigsetjmp(start, 1)) {
    assert(pair[0] == pair[1]);
    _exit(0);
  }
  signal(SIGINT, restart);
  pair[0] = 1;
  pair[1] = 1;
  _exit(0);
}

int main(void) {
  volatile int pair[2] = {0, 0};
  fill(pair);
}
