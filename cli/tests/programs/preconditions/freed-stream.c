// expect: FALSE
// output: invalid free
#include <stdio.h>
#include <stdlib.h>
int main(void) {
  FILE *f = fopen("/dev/null", "r");
  if (f)
    free(f);
  return 0;
}
