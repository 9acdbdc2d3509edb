// expect: UNKNOWN
// run:
// run: --confirm
// output: what 'die' does, which no file defines
#include <stdlib.h>
#include "project.h"
int main(void) {
  int *cell = malloc(sizeof *cell);
  if (!cell) die("out of memory");
  *cell = 1;
  free(cell);
}
