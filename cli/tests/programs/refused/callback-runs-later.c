// expect: UNKNOWN
// run: --verbose --no-test-cases
// output: call of 'fopencookie'
// no-output: proved [out-of-bounds-read] `table[written]`
// no-output: unreachable [
#define _GNU_SOURCE
#include <stdio.h>
static int table[4], written;
static ssize_t put(void *cookie, const char *bytes, size_t count) { return written = 9; }
int main(void) {
  cookie_io_functions_t functions = {0, put};
  FILE *stream = fopencookie(0, "w", functions);
  if (!stream) return 0;
  written = 0;
  fputs("text", stream);
  fflush(stream);
  return table[written];
}
