// expect: TRUE
// run: --cc gcc
// Unlike `longjmp`, GCC's `__builtin_longjmp` keeps a changed local that is not volatile.
#include <assert.h>
static void *recovery[5];
__attribute__((noinline)) static void give_up(void) { __builtin_longjmp(recovery, 1); }
int main(void) {
  int stage = 3;
  if (!__builtin_setjmp(recovery)) {
    stage = 7;
    give_up();
  }
  assert(stage == 7);
}
