// expect: FALSE
// output: invalid free
#include <stdlib.h>
int input(void);
int main(void) {
  int x, *p = input() ? &x : malloc(4);
  free(p);
}
