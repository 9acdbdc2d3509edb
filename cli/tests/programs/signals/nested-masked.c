// expect: TRUE
// Each handler blocks the signal of the other.
#include <assert.h>
#include <signal.h>

static volatile sig_atomic_t is_busy;
static void work(int number) {
  is_busy = 1;
  is_busy = 0;
}
static void check(int number) { assert(!is_busy); }

int main(void) {
  struct sigaction action = {.sa_handler = work};
  sigfillset(&action.sa_mask);
  sigaction(SIGINT, &action, 0);
  action.sa_handler = check;
  sigaction(SIGTERM, &action, 0);
}
