// expect: FALSE
// run: --checks default,cleanup --sample p --steplimit 200M
// output: is not freed
// output: To reproduce it
// no-output: a test case
#include <stdio.h>
#include <stdlib.h>

static char *cache;
static void clear(void) { free(cache); }

int main(void) {
  cache = malloc(8);
  if (getchar() != 'k') atexit(clear);
}
