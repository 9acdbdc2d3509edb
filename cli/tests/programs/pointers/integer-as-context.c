// expect: TRUE
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  int x;
  void *context = &x;
  context = (void *)(intptr_t)21;
  assert((int)(intptr_t)context * 2 == 42);
}
