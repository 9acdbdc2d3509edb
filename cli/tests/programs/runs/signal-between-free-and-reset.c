// expect: FALSE
// run: --stop-on-fail --steplimit 2G --sample=./program
// output: SIGINT must arrive as call number 1 of `free` returns.
// output: the signal arrives here
#include <signal.h>
#include <stdlib.h>
static char *volatile buffer;
static void clean_up(int number) {
  free(buffer);
  _Exit(1);
}
int main(void) {
  signal(SIGINT, clean_up);
  buffer = malloc(8);
  free(buffer);
  buffer = 0;
}
