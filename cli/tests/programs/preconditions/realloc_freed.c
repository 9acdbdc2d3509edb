// expect: FALSE
#include <stdlib.h>
int main(void) {
  char *p = malloc(8);
  free(p);
  p = realloc(p, 16);
}
