// expect: FALSE
// output: invalid argument
#include <stdio.h>
int main(void) {
  printf("%ld", 1);
  return 0;
}
