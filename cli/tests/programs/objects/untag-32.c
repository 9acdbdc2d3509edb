// expect: FALSE
// run: --32
#include <assert.h>
int main(void) {
  int x = 0;
  unsigned word = (unsigned)&x + 1;
  unsigned address = word - (word & 3);
  *(int *)address = 1;
  assert(x == 0);
  return 0;
}
