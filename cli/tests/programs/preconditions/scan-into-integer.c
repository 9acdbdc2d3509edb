// expect: FALSE
// run: --no-test-cases
// output: invalid argument
#include <stdio.h>
int main(void) {
  int x = 0;
  scanf("%d", x);
  return 0;
}
