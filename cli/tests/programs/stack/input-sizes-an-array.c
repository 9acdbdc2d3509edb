// expect: FALSE
// run: --confirm
// output: error[stack-overflow]
// output: AddressSanitizer
// no-output: unbounded-stack
#include <stdio.h>
#include <string.h>

int main(void) {
  int count;
  if (scanf("%d", &count) != 1 || count < 1) return 1;
  char seen[count];
  memset(seen, 0, count);
  return seen[0];
}
