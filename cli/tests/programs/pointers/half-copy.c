// expect: FALSE
#include <assert.h>
#include <string.h>
int x;
int main(void) {
  int *p = &x, *q = 0;
  memcpy(&q, &p, 4);
  assert(p == q);
}
