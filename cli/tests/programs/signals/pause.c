// expect: FALSE
// run: --stop-on-fail
// output: signal 10 arrives after `pause()`
#include <assert.h>
#include <signal.h>
#include <unistd.h>

static volatile sig_atomic_t count;
static void note(int number) { count = count < 2 ? count + 1 : 2; }

int main(void) {
  signal(SIGUSR1, note);
  pause();
  assert(count == 0);
}
