// expect: FALSE
// run: --verbose
// output: blocked [out-of-bounds-write] `table[n]`
// output: blocked [assertion] `assert(!"later")`
// output: it may be cut off by the operation at blocked-by-constant-assertion.c:12:
#include <assert.h>
int input(void);
int table[4];
int main(void) {
  int n = input();
  if (n > 3) {
    assert(0);
    table[n] = 1;
    assert(!"later");
  }
  return 0;
}
