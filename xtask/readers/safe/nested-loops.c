// SPDX-License-Identifier: Apache-2.0
// Nested loops fill a matrix.
static char grid[20][30];

int main(void) {
  for (int row = 0; row < 20; row++)
    for (int column = 0; column < 30; column++) grid[row][column] = 1;
  return 0;
}
