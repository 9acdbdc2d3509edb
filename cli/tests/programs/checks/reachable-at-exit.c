// expect: TRUE
// run: --checks leaks --no-malloc-may-fail
#include <stdlib.h>
void *table[2];
int main(void) {
  table[1] = malloc(1);
  void *p = malloc(1);
  exit(0);
}
