// expect: UNKNOWN
// run: --checks termination --sample p --steplimit 200M
// output: 3 open lines: a loop waits for input
// no-output: a test case
// All variables repeat, but the position in a file and the generator do not, and a flag may be set.
#include <stdio.h>
#include <stdlib.h>

static volatile int is_ready;

int main(void) {
  FILE *file = tmpfile();
  if (!file) return 1;
  fprintf(file, "%999d", 1);
  rewind(file);
  while (getc(file) == ' ') {}
  while (rand() % 999) {}
  while (!is_ready) {}
}
