// expect: FALSE
// run: --no-test-cases
// output: obtains count = 40
// no-output: uninitialised
// no-output: __VERIFIER
#include <stdio.h>
int main(void) {
  int count;
  if (scanf("%d", &count) == 1 && count == 40) return 1 << count;
}
