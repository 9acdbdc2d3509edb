// expect: TRUE
// run: --checks assertions
#include <assert.h>
static int x;
extern int *cursor;
int main(void) {
  *cursor = 1;
  assert(x == 0);
}
