// expect: FALSE
// run: --checks default,leaks --no-malloc-may-fail
// output: memory leak
#include <stdlib.h>
static void step(int last) {
  if (last) exit(0);
  char *p = malloc(4);
}
int main(void) {
  step(0);
  step(1);
}
