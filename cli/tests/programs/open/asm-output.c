// expect: UNKNOWN
// output: result of inline assembly
#include <assert.h>
int main(void) {
  int x = 1;
  __asm__("incl %0" : "+r"(x));
  assert(x == 2);
}
