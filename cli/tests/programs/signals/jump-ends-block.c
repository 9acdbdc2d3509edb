// expect: FALSE
#include <setjmp.h>
#include <signal.h>

static sigjmp_buf start;
static void restart(int number) { siglongjmp(start, 1); }

static int *volatile current;

int main(void) {
  if (sigsetjmp(start, 0))
    return current ? *current : 0;
  signal(SIGINT, restart);
  {
    int inner = 1;
    current = &inner;
    current = 0;
  }
}
