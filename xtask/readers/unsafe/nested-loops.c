// SPDX-License-Identifier: Apache-2.0
// Nested loops fill a matrix.
#include <assert.h>
static char grid[2][3];

int main(void) {
  for (int row = 0; row < 2; row++)
    for (int column = 0; column < 3; column++) grid[row][column] = 1;
  assert(grid[0][1] == 0);
  return 0;
}
