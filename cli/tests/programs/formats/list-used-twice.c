// expect: UNKNOWN
// output: uninitialised variable argument list
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
static void twice(const char *format, ...) {
  char text[8];
  va_list rest;
  va_start(rest, format);
  vsnprintf(text, 0, format, rest);
  vsnprintf(text, sizeof text, format, rest);
  va_end(rest);
}
int main(void) { twice("%d", 1); }
