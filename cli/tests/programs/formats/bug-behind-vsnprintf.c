// expect: FALSE
// output: division by zero
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
static char last_error[16];
static void complain(const char *format, ...) {
  va_list rest;
  va_start(rest, format);
  vsnprintf(last_error, sizeof last_error, format, rest);
  va_end(rest);
}
int main(void) {
  int c = getchar();
  complain("nothing after %s", "a word");
  complain("character %d", c);
  return 100 / (c - 'q');
}
