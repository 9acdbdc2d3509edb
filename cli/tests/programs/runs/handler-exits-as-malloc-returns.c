// expect: UNKNOWN
// run: --64 --checks leaks --steplimit 200M --sample=./program
// output: the step limit was reached
// The result of an interrupted call is not lost.
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

static void leave(int number) { _Exit(1); }

int main(void) {
  signal(SIGINT, leave);
  char *block = malloc(10);
  if (!block) return 1;
  block[0] = getchar();
  free(block);
}
