// expect: FALSE
// run: --confirm
// output: signal 14 arrives after `position`
// output: it depends on the timing of a signal
#include <assert.h>
#include <signal.h>

static volatile sig_atomic_t position;
static int table[4];
static void advance(int number) { position = 4; }

int main(void) {
  struct sigaction action = {.sa_handler = advance};
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, SIGINT);
  sigaction(SIGALRM, &action, 0);
  sigprocmask(SIG_BLOCK, &set, 0);
  return position < 4 ? table[position] : 0;
}
