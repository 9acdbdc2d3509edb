// expect: FALSE
// output: double free
#include <stdlib.h>
int input(void);
int main(void) {
  char *p = malloc(1), *q = input() ? p : 0;
  free(p);
  free(q);
}
