// expect: TRUE
// run: --64
#include <setjmp.h>
#include <signal.h>
#include <unistd.h>

static sigjmp_buf start;
static void restart(int number) { siglongjmp(start, 1); }

int main(void) {
  char line[16];
  if (!sigsetjmp(start, 1))
    signal(SIGINT, restart);
  for (int used = 0; read(0, line + used, 1) == 1;)
    used = (used + 1) % 16;
}
