// expect: FALSE
// output: signal 2 arrives after `prepare()`
#include <setjmp.h>
#include <signal.h>

static sigjmp_buf start;
static void restart(int number) { siglongjmp(start, 1); }

static void prepare(void) {
  if (!sigsetjmp(start, 1))
    signal(SIGINT, restart);
}

int main(void) { prepare(); }
