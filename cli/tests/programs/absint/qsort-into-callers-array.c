// expect: FALSE
// After the sort order[0] is 3; UBSan reports index 3 of int[3].
#include <stdlib.h>

static int descending(const void *a, const void *b) { return *(const int *)a < *(const int *)b ? 1 : -1; }

static int rank(int *order) {
  int grid[3][3];
  for (int y = 0; y < 3; y++)
    for (int x = 0; x < 3; x++) grid[y][x] = 0;
  order[0] = 0;
  order[1] = 3;
  qsort(order, 2, sizeof *order, descending);
  return grid[0][order[0]];
}

int main(void) {
  int order[2];
  return rank(order);
}
