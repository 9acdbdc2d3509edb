// expect: FALSE
// A signal from outside may overtake one that the program has sent.
#include <assert.h>
#include <signal.h>

static volatile sig_atomic_t has_own;
static void own(int number) { has_own = 1; }
static void other(int number) { assert(has_own); }

int main(void) {
  struct sigaction action = {.sa_handler = own};
  sigfillset(&action.sa_mask);
  sigprocmask(SIG_BLOCK, &action.sa_mask, 0);
  sigaction(SIGUSR2, &action, 0);
  action.sa_handler = other;
  sigaction(SIGINT, &action, 0);
  raise(SIGUSR2);
  sigset_t none;
  sigemptyset(&none);
  sigsuspend(&none);
}
