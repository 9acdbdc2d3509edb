// expect: TRUE
#include <assert.h>
#include <setjmp.h>
#include <signal.h>

static sigjmp_buf start;
static void restart(int number) { siglongjmp(start, 1); }

static volatile int first, second;

int main(void) {
  if (sigsetjmp(start, 1)) {
    assert(first == second);
    return 0;
  }
  signal(SIGINT, restart);
  sigset_t set, old;
  sigfillset(&set);
  sigprocmask(SIG_BLOCK, &set, &old);
  first = 1;
  second = 1;
  sigprocmask(SIG_SETMASK, &old, 0);
}
