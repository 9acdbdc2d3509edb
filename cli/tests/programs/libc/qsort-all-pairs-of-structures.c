// expect: FALSE
// output: overflow
#include <stdlib.h>
struct row { int key, other[2]; };
static int by_key(const void *a, const void *b) {
  return ((const struct row *)a)->key - ((const struct row *)b)->key;
}
int main(void) {
  struct row rows[3] = {{-2000000000}, {0}, {2000000000}};
  qsort(rows, 3, sizeof *rows, by_key);
}
