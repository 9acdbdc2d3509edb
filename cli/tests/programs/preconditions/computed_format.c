// expect: FALSE
// output: null pointer dereference
#include <stdio.h>
int main(void) {
  char format[] = "%s";
  printf(format, 1);
}
