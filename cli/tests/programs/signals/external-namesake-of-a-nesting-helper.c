// expect: FALSE
// run: --checks assertions
// The models have a helper with the name of this external function. Signals arrive nevertheless.
#include <assert.h>
#include <signal.h>
static volatile sig_atomic_t depth;
static void handle(int number) { depth++; assert(depth == 1); depth--; }
void __admit_signals(void) {}
int main(void) {
  struct sigaction a = {0};
  a.sa_handler = handle; a.sa_flags = SA_NODEFER;
  sigaction(SIGINT, &a, 0);
  for (int i = 0; i < 2; i++) if (depth) return 1;
}
