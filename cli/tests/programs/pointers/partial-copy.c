// expect: FALSE
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  static int y;
  int x, *p = &x, *q = &y;
  memcpy(&q, &p, sizeof *p);
  assert(p == q);
}
