// expect: UNKNOWN
// run: --preset absint --verbose
// output: unknown [assertion]
// no-output: proved [assertion]
// Each child changes something that its parent then tests.
#include <assert.h>
#include <errno.h>
#include <setjmp.h>
#include <stdio.h>
#include <unistd.h>
int __VERIFIER_nondet_int(void);
static int global;
static jmp_buf back;
static void set(void) { global = 1; }
static int start(void) { return vfork(); }
int main(void) {
  int cells[2] = {0, 0};
  volatile int local = 0;
  switch (__VERIFIER_nondet_int()) {
  case 0:
    if (!vfork()) set(), _exit(0);
    assert(!global);
    break;
  case 1:
    if (!vfork()) pipe(cells), _exit(0);
    assert(!cells[0]);
    break;
  case 2:
    if (!vfork()) local = close(-1), _exit(0);
    assert(!local);
    break;
  case 3:
    errno = 0;
    if (!vfork()) close(-1), _exit(0);
    assert(!errno);
    break;
  case 4:
    if (!start()) global = 1, _exit(0);
    assert(!global);
    break;
  case 5:
    if (setjmp(back)) global = 1, _exit(0);
    if (!vfork()) longjmp(back, 1);
    assert(!global);
    break;
  case 6:
    if (!vfork()) (unsigned long)&back > 4096 ? global = 1 : 0, _exit(0);
    assert(!global);
    break;
  case 7: {
    pid_t child = vfork();
    if (child == 0) child = 5;
    if (child == 5) global = 1, _exit(0);
    assert(!global);
  }
  }
}
