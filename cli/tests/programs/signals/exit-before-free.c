// expect: FALSE
// run: --spec ../../../../examples/valid-memcleanup.prp
#include <signal.h>
#include <stdlib.h>

static void quit(int number) { exit(1); }

int main(void) {
  signal(SIGINT, quit);
  free(malloc(1));
}
