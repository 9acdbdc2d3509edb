// expect: FALSE
// run: -std=c99 -Os -Wall -g
// In a strict mode, glibc's `signal` installs a handler for one delivery.
#include <assert.h>
#include <signal.h>
static void handler(int number) {}
int main(void) {
  signal(SIGINT, handler);
  raise(SIGINT);
  assert(signal(SIGINT, handler) == handler);
}
