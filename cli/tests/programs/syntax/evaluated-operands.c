// expect: TRUE
#include <assert.h>
int main(void) {
  int columns = 2, step = 0;
  int grid[3][3][columns];
  assert(_Countof(grid[step++]) == 3 && _Countof(int[3][++step]) == 3 && step == 0);
  assert(_Countof(grid[0][step++]) == 2 && step == 1);
  assert(sizeof grid[step++] == 6 * sizeof(int) && step == 2);
}
