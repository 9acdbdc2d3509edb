// expect: FALSE
// run: --checks default,leaks --stop-on-fail
// output: memory leak
#include <stdlib.h>
static int is_done;
static int poll(void) {
  if (is_done) return 0;
  malloc(1);
  return poll() / 2;
}
int main(void) { return poll(); }
