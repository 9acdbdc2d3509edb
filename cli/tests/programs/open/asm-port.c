// expect: FALSE
#include <assert.h>
int main(void) {
  unsigned char x;
  __asm__ volatile("inb $96, %0" : "=a"(x));
  assert(x != 7);
}
