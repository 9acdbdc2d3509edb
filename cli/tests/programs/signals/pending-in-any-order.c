// expect: FALSE
#include <assert.h>
#include <signal.h>

static volatile sig_atomic_t last;
static void note(int number) { last = number; }

int main(void) {
  sigset_t all, none;
  sigfillset(&all);
  sigprocmask(SIG_BLOCK, &all, &none);
  signal(SIGUSR1, note);
  signal(SIGUSR2, note);
  raise(SIGUSR1);
  raise(SIGUSR2);
  sigprocmask(SIG_SETMASK, &none, 0);
  assert(last == SIGUSR2);
}
