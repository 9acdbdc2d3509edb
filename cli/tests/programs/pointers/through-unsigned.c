// expect: FALSE
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  int x;
  unsigned handle = 1;
  handle = (uintptr_t)&x;
  assert((int *)(uintptr_t)handle == &x);
}
