// expect: FALSE
// run: --64 --checks default,leaks --no-malloc-may-fail --function harness
#include <stdlib.h>
void harness(void) {
  int *row = malloc(3 * sizeof *row);
  if (row) row[0] = 1;
}
