// expect: UNKNOWN
// run: --preset absint --no-test-cases --option absint.floorPause=1k --verbose
// output: blocked [assertion]
// no-output: proved [assertion]
// The modular pass that runs during the pause knows no jump from the handler, and proves the assertion.
#define _GNU_SOURCE
#include <assert.h>
#include <setjmp.h>
#include <signal.h>
#include <unistd.h>
static jmp_buf out;
static int step;
static void handle(int number) { longjmp(out, 1); }
int main(void) {
  sigset(SIGALRM, handle);
  step = 0;
  if (setjmp(out)) {
    assert(step == 0);
    return 0;
  }
  step = 9;
  alarm(1);
  for (;;) continue;
}
