// expect: FALSE
// run: --checks default,leaks --stop-on-fail
// output: memory leak
#include <stdlib.h>
static void drop(void *block) {}
static int descend(int depth) {
  if (depth == 0) exit(0);
  drop(malloc(1));
  return descend(depth - 1) / 2;
}
int main(void) { return descend(1); }
