// expect: FALSE
// run: --stop-on-fail
// With SA_NODEFER a handler interrupts itself, to any depth.
#include <assert.h>
#include <signal.h>

static volatile sig_atomic_t depth;
static void enter(int number) {
  depth++;
  assert(depth < 4);
  depth--;
}

int main(void) {
  struct sigaction action = {.sa_handler = enter, .sa_flags = SA_NODEFER};
  sigaction(SIGINT, &action, 0);
}
