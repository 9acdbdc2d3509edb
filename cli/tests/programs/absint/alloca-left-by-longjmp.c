// expect: FALSE
// output: use-after-scope
#include <setjmp.h>
static jmp_buf recovery;
static char *message;
static void fail(void) {
  message = __builtin_alloca(8);
  message[0] = '!';
  longjmp(recovery, 1);
}
int main(void) {
  if (!setjmp(recovery)) fail();
  return message[0];
}
