// expect: FALSE
// run: --64 --checks default,leaks
#include <stdlib.h>
struct context { char *buffer; };
struct context *current;
static void run(void) {
  struct context c;
  c.buffer = malloc(8);
  current = &c;
}
int main(void) {
  run();
  return 0;
}
