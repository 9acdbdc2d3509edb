// expect: UNKNOWN
// run: --steplimit 100M --verbose
// output: anything.c:11:3: not supported: the body of 'outer', which cannot be parsed (a nested function)
// no-output: proved [division-by-zero]
// no-output: unreachable [division-by-zero]
#include <setjmp.h>
static jmp_buf start;
static int divisor = 1;
static int share(int parts) { return 1 / parts; }
static void outer(void) {
  void inner(void) { divisor = share(0); longjmp(start, 1); }
  inner();
}
int main(void) {
  if (setjmp(start)) return 2 / (divisor - 1);
  share(1);
  outer();
  return 3 / divisor;
}
