// expect: UNKNOWN
// run: --no-test-cases
// output: 'unsetenv'
// POSIX lets a program assign environ; the compiled program fails.
#include <assert.h>
#include <stdlib.h>
extern char **environ;
int main(void) {
  static char *fresh[] = {"MODE=fast", 0};
  unsetenv("MODE");
  environ = fresh;
  assert(!getenv("MODE"));
}
