// expect: FALSE
// run: --checks leaks
// output: memory leak
#include <stdlib.h>
int main(void) {
  {
    char *p = malloc(1);
  }
  exit(0);
  return 0;
}
