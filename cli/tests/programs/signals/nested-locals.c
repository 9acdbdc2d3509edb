// expect: FALSE
// run: --stop-on-fail
// output: error[assertion]
// Each activation of a handler has its own local objects: the third one finds that of the second.
#include <assert.h>
#include <signal.h>

static int *volatile latest;

static void enter(int number) {
  int *outer = latest;
  int depth = 0;
  depth = outer ? *outer + 1 : 1;
  assert(!(depth == 3 && *outer == 2));
  latest = &depth;
  latest = outer;
}

int main(void) {
  struct sigaction action = {.sa_handler = enter, .sa_flags = SA_NODEFER};
  sigaction(SIGINT, &action, 0);
}
