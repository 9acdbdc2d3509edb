// expect: TRUE
// run: --checks default,uninitialized --sample p --steplimit 200M
// no-output: a test case
#include <stdio.h>
#include <stdlib.h>

struct record { char tag; int size; };
static char same(char byte) { return byte; }

int main(void) {
  struct record record, copy;
  record.tag = 1;
  copy = record;
  copy.size = 2;
  ((char *)&copy)[1] = same(((char *)&record)[1]);
  fwrite(&copy, sizeof copy, 1, stdout);
  char *line = NULL;
  size_t size;
  getline(&line, &size, stdin);
}
