// expect: FALSE
// run: --64 --checks default,leaks --function make_pair
#include <stdlib.h>
int make_pair(void) {
  long *left = malloc(sizeof *left);
  if (!left) return -1;
  long *right = malloc(sizeof *right);
  if (!right) return -1;
  free(left);
  free(right);
  return 0;
}
