// expect: FALSE
// run: --stop-on-fail
#include <setjmp.h>
#include <signal.h>
#include <stdlib.h>

static sigjmp_buf start;
static void restart(int number) { siglongjmp(start, 1); }

static char *volatile buffer;

int main(void) {
  buffer = malloc(1);
  if (sigsetjmp(start, 1)) {
    free(buffer);
    _Exit(0);
  }
  signal(SIGINT, restart);
  free(buffer);
  buffer = 0;
}
