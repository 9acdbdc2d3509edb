// expect: FALSE
// output: out-of-bounds write
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
static char line[8];
static int compose(const char *format, ...) {
  va_list rest;
  va_start(rest, format);
  int length = vsprintf(line, format, rest);
  va_end(rest);
  return length;
}
int main(void) {
  compose("ab %s", "cd");
  compose("code %d", getchar());
}
