// expect: FALSE
// output: invalid argument
#include <stdio.h>
int main(void) {
  printf("%f %s", 1, "a");
  return 0;
}
