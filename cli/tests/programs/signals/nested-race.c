// expect: FALSE
// output: signal 15 arrives after `is_busy = 1`
// One handler interrupts another.
#include <assert.h>
#include <signal.h>

static volatile sig_atomic_t is_busy;
static void work(int number) {
  is_busy = 1;
  is_busy = 0;
}
static void check(int number) { assert(!is_busy); }

int main(void) {
  signal(SIGINT, work);
  signal(SIGTERM, check);
}
