// expect: UNKNOWN
// run: --preset bmc-sat
// output: read-from-own-pipe.c:11
// Nothing writes to the pipe, so the call of `read` never returns.
#include <assert.h>
#include <unistd.h>

int main(void) {
  int ends[2];
  char byte;
  if (pipe(ends) != 0) return 0;
  assert(read(ends[0], &byte, 1) != 1);
}
