// expect: TRUE
// A handler blocks its own signal.
#include <assert.h>
#include <signal.h>

static volatile sig_atomic_t is_busy;
static void work(int number) {
  assert(!is_busy);
  is_busy = 1;
  is_busy = 0;
}

int main(void) { signal(SIGINT, work); }
