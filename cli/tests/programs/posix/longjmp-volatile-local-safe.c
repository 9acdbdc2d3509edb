// expect: TRUE
#include <assert.h>
#include <setjmp.h>
int main(void) {
  jmp_buf buffer;
  volatile int stage = 0;
  int unchanged = 7;
  if (setjmp(buffer)) assert(stage == 1 && unchanged == 7);
  else stage = 1, longjmp(buffer, 1);
  unchanged = 0;
}
