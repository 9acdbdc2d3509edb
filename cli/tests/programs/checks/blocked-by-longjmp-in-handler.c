// expect: UNKNOWN
// output: blocked-by-longjmp-in-handler.c:7:3: not supported: 'longjmp' in an interrupt or signal handler
#include <setjmp.h>
#include <signal.h>
static jmp_buf restart;
static void interrupt(int number) {
  longjmp(restart, 1);
}
int main(void) {
  if (setjmp(restart))
    return 1;
  signal(SIGINT, interrupt);
  return 0;
}
