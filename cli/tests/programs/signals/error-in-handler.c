// expect: FALSE
// output: signal 1 arrives
#include <assert.h>
#include <signal.h>

static void check(int number, siginfo_t *info, void *context) { assert(info->si_signo != SIGHUP); }

int main(void) {
  sigaction(SIGHUP, &(struct sigaction){.sa_sigaction = check, .sa_flags = SA_SIGINFO}, 0);
}
