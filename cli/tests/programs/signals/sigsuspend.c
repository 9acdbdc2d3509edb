// expect: TRUE
#include <assert.h>
#include <signal.h>

static volatile sig_atomic_t count;
static void note(int number) { count = count < 2 ? count + 1 : 2; }

int main(void) {
  sigset_t all, none;
  sigfillset(&all);
  sigprocmask(SIG_BLOCK, &all, &none);
  signal(SIGUSR1, note);
  sigsuspend(&none);
  assert(count == 1);
}
