// expect: TRUE
// output: Assumed: a pointer past the end
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  int x, y, *p = &x;
  assert(p + 1 != &y);
}
