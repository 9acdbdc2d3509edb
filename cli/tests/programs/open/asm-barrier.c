// expect: TRUE
// no-output: inline assembly
#include <assert.h>
int main(void) {
  int x = 1, y = 2, a[2] = {3, 4}, *p;
  __asm__ volatile("" : "+r"(x) : "r"(a) : "memory");
  __asm__("" : "=r"(x), "=r"(y), "=r"(p) : "0"(y), "1"(x), "2"(a));
  assert(x == 2 && y == 1 && p[1] == 4);
}
