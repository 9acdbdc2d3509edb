// expect: FALSE
#include <stdlib.h>
int main(void) {
  int *p = malloc(8);
  if (p) p = realloc(p + 1, 16);
}
