// expect: TRUE
// run: --apply-loop-contracts
#include <assert.h>
#include <signal.h>
static volatile sig_atomic_t hit;
static void on(int s) { hit = 1; }
int main(void) {
  signal(SIGUSR1, on);
  for (int i = 0; i < 3; i++) __CPROVER_assigns(i, hit) __CPROVER_loop_invariant(i >= 0 && i <= 3 && hit >= 0 && hit <= 1) { raise(SIGUSR1); }
  assert(hit <= 1);
}
