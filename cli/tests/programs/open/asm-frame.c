// expect: TRUE
// run: --checks assertions
// output: Assumed: inline assembly
#include <assert.h>
int main(void) {
  int x = 1, y;
  __asm__("movl (%1), %0" : "=r"(y) : "r"(&x));
  assert(x == 1);
}
