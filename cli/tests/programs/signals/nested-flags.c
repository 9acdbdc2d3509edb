// expect: TRUE
// Handlers that only set a flag need not interrupt each other.
#include <assert.h>
#include <signal.h>

static volatile sig_atomic_t received;
static void note(int number) { received = number; }

int main(void) {
  signal(SIGHUP, note);
  signal(SIGINT, note);
  signal(SIGTERM, note);
  while (!received) {
  }
  assert(received <= 64);
}
