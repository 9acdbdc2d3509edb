// expect: FALSE
// The models have helpers of these names, which keep signals from arriving. The user's functions do not.
#include <assert.h>
#include <signal.h>
static volatile sig_atomic_t flag;
static void handle(int number) { flag = 1; }
static void __begin_atomic(void) {}
static void __hold_signals(void) {}
int main(void) {
  signal(SIGINT, handle);
  __begin_atomic();
  __hold_signals();
  flag = 0;
  assert(flag == 0);
}
