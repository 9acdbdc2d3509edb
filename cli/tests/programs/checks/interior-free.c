// expect: FALSE
// run: --no-malloc-may-fail
// output: invalid free
#include <stdlib.h>
int main(void) {
  free((char *)malloc(4) + 1);
}
