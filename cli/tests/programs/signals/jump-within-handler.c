// expect: TRUE
// The jump of a handler does not disturb one of the program.
#include <assert.h>
#include <setjmp.h>
#include <signal.h>

static jmp_buf outer, inner;
static void handle(int number) {
  if (!setjmp(inner))
    longjmp(inner, 5);
}
static void fail(void) { longjmp(outer, 3); }

int main(void) {
  signal(SIGINT, handle);
  switch (setjmp(outer)) {
  case 0:
    fail();
  default:
    assert(0);
  case 3:
    return 0;
  }
}
