// expect: TRUE
// run: --64
#include <stdio.h>
#include <string.h>
static const char days[3][4] = {"Mon", "Tue", "Wed"};
static char screen[4][8];
static int grid[3][4];
int main(void) {
  int *cell = &grid[0][0], row = getchar() & 1;
  for (int i = 0; i < 12; i++) cell[i] = i;
  memset(grid[1], 0, 2 * sizeof grid[1]);
  memset(screen[0], ' ', sizeof screen);
  memmove(screen[row], screen[row + 1], (3 - row) * sizeof screen[0]);
  strcpy(screen[3], "1234567");
  return puts(days[row]);
}
