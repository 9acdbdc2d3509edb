// expect: UNKNOWN
// run: --no-test-cases
// run: --no-test-cases --checks division
// output: %n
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
int main(void) {
  int count = 1;
  report("%n", &count);
  return 1 / count;
}
