// expect: FALSE
// A counterexample passes a function that might also have called `exit` or `longjmp`.
#include <setjmp.h>
#include <stdlib.h>
int work(jmp_buf target);
static jmp_buf recovery;
static void finish(void) {}
int main(void) {
  atexit(finish);
  if (setjmp(recovery)) return 1;
  return 100 / work(recovery);
}
