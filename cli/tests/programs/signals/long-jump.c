// expect: FALSE
#include <assert.h>
#include <setjmp.h>
#include <signal.h>

static jmp_buf start;
static void restart(int number) { longjmp(start, 1); }

int main(void) {
  assert(!setjmp(start));
  signal(SIGINT, restart);
}
