// expect: FALSE
// run: --list-open
// output: blocked [out-of-bounds-read] `a[n]`
// output: it may be cut off by the operation at blocked-by-assertion.c:10:
#include <assert.h>
int input(void);
int a[4];
int main(void) {
  int n = input() & 7;
  assert(n > 7);
  return a[n];
}
