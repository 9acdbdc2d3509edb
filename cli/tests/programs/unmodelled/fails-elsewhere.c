// expect: FALSE
// run: --confirm
// output: Not confirmed by execution: the compiled program fails at another place
// output: 1 open line: an execution fails if
// Both assertions may fail. With the real function, only the second one does.
#include <assert.h>
#include <unistd.h>

int main(void) {
  long size = sysconf(_SC_PAGESIZE);
  assert(size != 3);
  assert(size < 1024);
}
