// expect: FALSE
// The models have a helper with the name of this external function. Signals arrive nevertheless.
#include <assert.h>
#include <signal.h>
static volatile sig_atomic_t flag;
static void handle(int number) { flag = 1; }
void __end_atomic(void) {}
int main(void) {
  signal(SIGINT, handle);
  flag = 0;
  assert(flag == 0);
}
