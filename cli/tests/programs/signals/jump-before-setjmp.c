// expect: FALSE
// The buffer is not yet set when the handler is installed.
#include <setjmp.h>
#include <signal.h>

static sigjmp_buf start;
static void restart(int number) { siglongjmp(start, 1); }

int main(void) {
  signal(SIGINT, restart);
  sigsetjmp(start, 1);
}
