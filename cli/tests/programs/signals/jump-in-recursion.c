// expect: FALSE
// The inner activation has set the buffer and returned. The outer one is no substitute for it.
#include <setjmp.h>
#include <signal.h>
#include <unistd.h>

static sigjmp_buf start;
static void restart(int number) { siglongjmp(start, 1); }

static void run(int is_outer) {
  if (sigsetjmp(start, 1))
    _exit(0);
  if (is_outer) {
    run(0);
    _exit(0);
  }
  signal(SIGINT, restart);
}

int main(void) { run(1); }
