// expect: TRUE
// The wrong call prints nothing.
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
static void trace(int level, const char *format, ...) {
  va_list rest;
  va_start(rest, format);
  if (level < 2) vprintf(format, rest);
  va_end(rest);
}
int main(void) {
  trace(1, "%s\n", "start");
  trace(2, "%s\n", (char *)0);
}
