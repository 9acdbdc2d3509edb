// expect: FALSE
// output: use after free
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
static void print(char *owned, const char *format, va_list rest) {
  va_list copy;
  va_copy(copy, rest);
  free(owned);
  vprintf(format, copy);
  va_end(copy);
}
static void release(char *owned, const char *format, ...) {
  va_list rest;
  va_start(rest, format);
  print(owned, format, rest);
  va_end(rest);
}
int main(void) {
  char *name = strdup("name");
  if (name) release(name, "releasing %s\n", name);
}
