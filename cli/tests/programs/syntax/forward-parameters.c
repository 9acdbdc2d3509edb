// expect: TRUE
#include <assert.h>
int columns = 9;
static int width(int rows; int columns; char grid[rows][columns], int columns, int rows) { return sizeof *grid; }
int main(void) { char grid[2][3]; assert(width(grid, 3, 2) == 3); }
