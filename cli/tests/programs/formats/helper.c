// expect: TRUE
// run: --64
// run: --32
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
int main(int argc, char **argv) {
  char name[4] = "ab", letters[2] = {'x', 'y'};
  int divisor = 2;
  if (argc > 1) report("ignoring %s\n", argv[1]);
  report("%d of %s, %.2s and %.*s\n", argc, name, letters, 1, letters);
  report("%ld %p %f %Lf\n", 1L, (void *)&divisor, 0.5, 0.5L);
  report("done\n");
  return argc / divisor;
}
