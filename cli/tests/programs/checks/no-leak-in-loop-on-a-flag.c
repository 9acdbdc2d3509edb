// expect: TRUE
// run: --checks default,leaks --preset absint
// no-output: after a leak
#include <stdlib.h>
static int is_running = 1;
int main(void) {
  char *state = malloc(1);
  while (is_running) free(malloc(1));
  free(state);
}
