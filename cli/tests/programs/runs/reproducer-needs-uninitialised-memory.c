// expect: FALSE
// run: --64 --steplimit 500M
// output: so your build may need -ftrivial-auto-var-init=pattern
#include <stdio.h>
int main(void) {
  char line[50];
  if (getchar() != 'x') line[0] = 0;
  printf("%s\n", line);
  return 0;
}
