// expect: FALSE
// run: --stop-on-fail
#include <assert.h>
#include <setjmp.h>
#include <signal.h>

static sigjmp_buf start;
static void restart(int number) { siglongjmp(start, 1); }

static volatile int jumps;

int main(void) {
  if (sigsetjmp(start, 1))
    jumps++;
  signal(SIGINT, restart);
  assert(jumps <= 1);
}
