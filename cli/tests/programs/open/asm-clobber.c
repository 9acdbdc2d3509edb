// expect: UNKNOWN
// output: may change
#include <assert.h>
int main(void) {
  int x = 1;
  __asm__("incl (%0)" : : "r"(&x) : "memory");
  assert(x == 1);
}
