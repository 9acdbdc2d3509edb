// expect: TRUE
// output: no symbol of the linker
#include <assert.h>
extern int x, table[4];
int main(void) {
  int *p = &x;
  *p = 1;
  table[3] = 2;
  assert(x == 1);
}
