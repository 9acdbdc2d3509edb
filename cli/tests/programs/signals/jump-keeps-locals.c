// expect: TRUE
// The result of a call that the jump leaves is not assigned.
#include <assert.h>
#include <setjmp.h>
#include <signal.h>

static sigjmp_buf start;
static void restart(int number) { siglongjmp(start, 1); }

static volatile int calls;
static int next(void) {
  calls = !calls;
  return 2;
}

int main(void) {
  volatile int changed = 1;
  int unchanged = 7;
  if (sigsetjmp(start, 1)) {
    assert(unchanged == 7 && (changed == 1 || changed == 2));
    return 0;
  }
  signal(SIGINT, restart);
  changed = next();
}
