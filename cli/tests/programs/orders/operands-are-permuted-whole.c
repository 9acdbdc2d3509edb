// expect: TRUE
// run: --64 --verbose
// output: the compiler does not interleave two operands
// Both sides may come first, and so may the table before the test that ends the process.
#include <stdio.h>
#include <stdlib.h>
struct vector { int *data, length; };
static int small[1], large[4];
static int grow(struct vector *vector) {
  vector->data = large;
  return vector->length = 3;
}
static int checked(int index) {
  if (index < 0 || index > 3) exit(1);
  return index;
}
int main(void) {
  struct vector vector = {small, 0}, *p = &vector;
  int index = getchar();
  return (p->data[p->length] == grow(p)) + (checked(index) == large[index & 3]);
}
