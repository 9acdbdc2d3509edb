// expect: FALSE
// run: --bmc-incremental
// output: cursor = &x
#include <assert.h>
int x;
extern int *cursor;
int main(void) {
  int before = *cursor;
  x++;
  assert(*cursor == before);
}
