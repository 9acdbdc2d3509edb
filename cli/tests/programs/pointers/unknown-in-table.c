// expect: FALSE
// run: --bmc-incremental
#include <assert.h>
int x;
extern int *table[2];
int main(void) {
  int y;
  table[0] = &y;
  *table[1] = 1;
  assert(x == 0);
}
