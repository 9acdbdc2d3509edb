// expect: FALSE
// output: overflow
// The difference overflows only for elements that are not neighbours.
#include <stdlib.h>
static int by_value(const void *a, const void *b) { return *(const int *)a - *(const int *)b; }
int main(void) {
  int v[4] = {-2000000000, 0, 2000000000, 2000000001};
  qsort(v, 4, sizeof v[0], by_value);
}
