// expect: UNKNOWN
// output: arguments cannot be checked
#include <stdio.h>
int main(void) {
  char format[] = "%s";
  printf(format, 1);
}
