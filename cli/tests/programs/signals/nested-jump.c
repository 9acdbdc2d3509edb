// expect: FALSE
// run: --stop-on-fail
// One handler jumps into the one that it has interrupted.
#include <assert.h>
#include <setjmp.h>
#include <signal.h>

static jmp_buf back;
static volatile sig_atomic_t is_set;
static void work(int number) {
  if (setjmp(back))
    assert(0);
  is_set = 1;
  is_set = 0;
}
static void leave(int number) {
  if (is_set)
    longjmp(back, 1);
}

int main(void) {
  signal(SIGINT, work);
  signal(SIGTERM, leave);
}
