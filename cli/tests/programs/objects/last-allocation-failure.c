// expect: FALSE
// run: --preset execution
// output: null pointer dereference
#include <stdlib.h>
int main(void) {
  char *a = malloc(1), *b = malloc(1), *c = malloc(1);
  if (!a && !b) *c = 0;
}
