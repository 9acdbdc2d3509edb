// expect: FALSE
// output: invalid argument
#include <stdio.h>
#include <stdlib.h>
int main(void) {
  FILE *f = calloc(1, 4);
  if (f)
    fputs("a", f);
  return 0;
}
