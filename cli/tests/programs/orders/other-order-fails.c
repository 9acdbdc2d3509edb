// expect: UNKNOWN
// run: --64 --steplimit 500M
// output: 2 open
// output: unspecified order of evaluation
// gcc evaluates these operands from left to right, but C allows another compiler not to.
#include <stdio.h>
struct vector { int *data, length; };
static int cells[2], counter;
static int grow(struct vector *vector) {
  vector->data = cells;
  return vector->length = 2;
}
int main(void) {
  struct vector vector = {cells, 0}, *p = &vector;
  if (getchar() == 'a') return p->data[p->length] == grow(p);
  return cells[__sync_fetch_and_add(&counter, 2)] == __sync_fetch_and_add(&counter, 2);
}
