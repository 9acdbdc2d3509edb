// expect: FALSE
// output: use-after-free
#include <stdlib.h>

void free_sized(void *, size_t);
int main(void) {
  int *cell = calloc(1, sizeof *cell);
  if (!cell) return 0;
  free_sized(cell, sizeof *cell);
  return *cell;
}
