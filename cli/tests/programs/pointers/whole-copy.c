// expect: TRUE
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  int x, *p = &x, *q = 0;
  memcpy(&q, &p, sizeof p);
  assert(p == q);
}
