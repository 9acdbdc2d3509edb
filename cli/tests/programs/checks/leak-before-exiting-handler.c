// expect: FALSE
// run: --checks leaks
// output: memory leak
#include <stdlib.h>
void leave(void) { _Exit(0); }
int main(void) {
  atexit(leave);
  char *buffer = malloc(1);
  return 0;
}
