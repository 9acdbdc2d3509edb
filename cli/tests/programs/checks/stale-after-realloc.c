// expect: FALSE
// run: --no-malloc-may-fail
// output: use after free
#include <stdlib.h>
int main(void) {
  int *p = malloc(4), *q = realloc(p, 8);
  *p = *q = 1;
}
