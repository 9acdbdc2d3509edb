// expect: UNKNOWN
// run: --preset memory --verbose
// output: unknown [unchecked-call] `vfprintf
// no-output: unknown [division-by-zero] `1 / other[0]`
// output: unknown [division-by-zero] `1 / count`
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
static void report(const char *format, ...) {
  va_list rest;
  va_start(rest, format);
  vfprintf(stderr, format, rest);
  va_end(rest);
}
int count = 1, other[1] = {1};
int main(int argc, char **argv) {
  if (argc < 2) return 0;
  report(argv[1], &count);
  if (argc > 2) return 1 / other[0];
  return 1 / count;
}
