// expect: UNKNOWN
// output: pointer whose object is unknown
#include <stdio.h>
int main(void) {
  char format[] = "%s";
  printf(format, 1);
}
