// expect: UNKNOWN
// run: --bmc-incremental --entry-function entry
// output: pointer from outside the program
#include <assert.h>
void entry(int n, int *a, int *b) {
  *a = 1;
  *b = 2;
  assert(*a == 1);
}
