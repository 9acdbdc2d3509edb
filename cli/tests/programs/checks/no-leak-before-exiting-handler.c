// expect: TRUE
// run: --checks leaks,cleanup
#include <stdlib.h>
char *buffer;
void leave(void) {
  free(buffer);
  _Exit(0);
}
int main(void) {
  atexit(leave);
  buffer = malloc(1);
  return 0;
}
