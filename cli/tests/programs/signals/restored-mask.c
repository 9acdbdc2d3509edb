// expect: TRUE
#include <assert.h>
#include <setjmp.h>
#include <signal.h>
static sigjmp_buf start;
int main(void) {
  sigset_t set;
  sigfillset(&set);
  if (sigsetjmp(start, 1)) {
    sigprocmask(SIG_BLOCK, 0, &set);
    assert(!sigismember(&set, SIGINT));
    return 0;
  }
  sigprocmask(SIG_BLOCK, &set, 0);
  siglongjmp(start, 1);
}
