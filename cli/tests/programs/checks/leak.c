// expect: FALSE
// run: --checks leaks
// output: memory leak
#include <stdlib.h>
int input(void);
int main(void) {
  void *p = malloc(1);
  if (input()) free(p);
}
