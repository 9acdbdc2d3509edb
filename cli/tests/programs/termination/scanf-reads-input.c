// expect: UNKNOWN
// run: --64 --checks termination --steplimit 600M
// output: a loop or recursion is not shown to end
// The call is expanded in place, but its values are input, which may end, so no run violates termination.
#include <stdio.h>
int main(void) {
  int number;
  while (scanf("%d", &number) == 1 && number != 0) {}
}
