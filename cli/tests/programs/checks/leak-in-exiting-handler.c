// expect: FALSE
// run: --checks leaks
// output: memory leak
#include <stdlib.h>
char *kept;
void leave(void) {
  kept = 0;
  _Exit(0);
}
int main(void) {
  char *buffer = malloc(8);
  kept = buffer;
  atexit(leave);
  return 0;
}
