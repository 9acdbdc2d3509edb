// expect: FALSE
// output: invalid argument of a library function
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
int main(void) { report("%d of %d\n", 1); }
