// expect: FALSE
// output: use-after-free
#include <stdlib.h>
int *stale(void) {
  int *cell = calloc(1, sizeof *cell);
  free(cell);
  return cell;
}
