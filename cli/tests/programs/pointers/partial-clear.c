// expect: FALSE
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  int x, *p = &x;
  memset(&p, 0, sizeof *p);
  assert(p == NULL);
}
