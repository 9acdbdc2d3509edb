// expect: FALSE
// run: --bmc-incremental
#include <assert.h>
int x;
extern int *cursor;
int main(void) {
  *cursor = 1;
  assert(x == 0);
}
