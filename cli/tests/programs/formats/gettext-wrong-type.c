// expect: FALSE
// run: --no-test-cases
// output: invalid argument of a library function
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <libintl.h>
#include <locale.h>
static void report(const char *format, ...) {
  va_list rest;
  va_start(rest, format);
  vfprintf(stderr, format, rest);
  va_end(rest);
}
int main(int argc, char **argv) {
  setlocale(LC_ALL, "");
  report(gettext("line %d\n"), argc);
  report(gettext("cannot open %s\n"), argc);
}
