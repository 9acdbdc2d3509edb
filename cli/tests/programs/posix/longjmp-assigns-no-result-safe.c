// expect: TRUE
// A call that is left by `longjmp` has no result that could be assigned.
#include <assert.h>
#include <setjmp.h>

static jmp_buf start;
static int fail(void) { longjmp(start, 1); }

int global = 5;

int main(void) {
  volatile int local = 6;
  int unchanged = 7;
  if (!setjmp(start))
    global = fail();
  if (!setjmp(start))
    local = fail();
  if (!setjmp(start))
    unchanged = fail();
  assert(global == 5 && local == 6 && unchanged == 7);
}
