// expect: UNKNOWN
// run: --replace-call-with-contract need
// output: replaced call that may leave by 'longjmp'
#include <assert.h>
#include <setjmp.h>
static jmp_buf failure;
static void fail(void) { longjmp(failure, 1); }
void need(int v) __CPROVER_assigns() { if (v < 0) fail(); }
int main(void) {
  if (setjmp(failure)) assert(0);
  need(-1);
}
