// expect: UNKNOWN
// run: --no-test-cases
// output: child of 'vfork'
#include <assert.h>
#include <unistd.h>
int main(void) {
  volatile int has_run = 0;
  pid_t child = vfork();
  if (child == 0) has_run = 1, _exit(0);
  assert(!has_run);
}
