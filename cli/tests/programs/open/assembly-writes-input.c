// expect: UNKNOWN
// output: only its input
#include <assert.h>
int main(void) {
  int x = 0;
  __asm__ volatile("movl $1, %0" : : "m"(x) : "memory");
  assert(!x);
}
