// expect: TRUE
#include <assert.h>
#include <string.h>
int a, b;
int main(void) {
  int *p = &a, *q = &a, *r = &b;
  assert(memcmp(&p, &q, sizeof p) == 0);
  assert(memcmp(&p, &r, sizeof p) != 0);
}
