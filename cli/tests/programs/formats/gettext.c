// expect: TRUE
// output: the conversions of its message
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
  printf(gettext("%s has %d arguments\n"), "tool", argc);
  printf(ngettext("one file\n", "%d files\n", argc), argc);
  report(dgettext("tool", "cannot open %s\n"), gettext("the input"));
  report(gettext("line %d\n"), argc);
  return puts(gettext("done"));
}
