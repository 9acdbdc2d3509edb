// expect: FALSE
#include <assert.h>
#include <setjmp.h>
int main(void) {
  jmp_buf buffer;
  int stage = 0;
  if (setjmp(buffer)) assert(stage == 1);
  else stage = 1, longjmp(buffer, 1);
}
