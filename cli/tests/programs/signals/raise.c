// expect: TRUE
#include <assert.h>
#include <signal.h>

static volatile sig_atomic_t seen;
static void note(int number) { seen = 1; }

int main(void) {
  assert(!seen);
  assert(signal(SIGUSR1, note) == SIG_DFL);
  raise(SIGUSR1);
  assert(seen);
  raise(SIGTERM);
  assert(0);
}
