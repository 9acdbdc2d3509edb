// expect: TRUE
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <assert.h>
static char line[8];
static int compose(const char *format, ...) {
  va_list rest;
  va_start(rest, format);
  int length = vsprintf(line, format, rest);
  va_end(rest);
  return length;
}
int main(void) {
  assert(compose("ab %s!", "cd") == 6 && line[3] == 'c');
  assert(compose("no. %d", 12) == 6 && line[5] == '2');
}
