// expect: UNKNOWN
// run: --replace-call-with-contract f
// output: replaced call that may run a signal handler
#include <signal.h>
static volatile sig_atomic_t seen;
static void handle(int number) { seen = 1; }
void f(void) __CPROVER_assigns() { raise(SIGUSR1); }
int main(void) { signal(SIGUSR1, handle); f(); }
