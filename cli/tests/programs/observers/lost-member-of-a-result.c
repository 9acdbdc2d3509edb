// expect: FALSE
// run: --checks default,leaks --sample p --steplimit 200M
// output: To reproduce it
// no-output: a test case
#include <stdio.h>
#include <stdlib.h>

struct text { char *bytes; int size; };
static struct text create(void) { return (struct text){malloc(8), 8}; }

int main(void) {
  struct text text = create();
  if (getchar() != 'k') free(text.bytes);
}
