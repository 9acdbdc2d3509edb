// expect: UNKNOWN
// run: --interrupt interrupt
// output: blocked-by-longjmp-in-handler.c:7:3: not supported: 'longjmp' in an interrupt handler
#include <setjmp.h>
static jmp_buf restart;
void interrupt(void) {
  longjmp(restart, 1);
}
int main(void) {
  if (setjmp(restart))
    return 1;
  return 0;
}
