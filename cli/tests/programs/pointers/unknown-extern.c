// expect: UNKNOWN
// run: --bmc-incremental
// output: pointer from outside the program
#include <assert.h>
int x;
extern int *cursor;
int main(void) {
  *cursor = 1;
  assert(x == 0);
}
