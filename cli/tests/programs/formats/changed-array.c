// expect: UNKNOWN
// run: --no-test-cases
// output: arguments cannot be checked
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  char format[] = "%d";
  format[1] = 's';
  printf(format, 1);
}
