// expect: TRUE
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  int *p = malloc(sizeof *p);
  if (!p) return 0;
  uintptr_t tagged = (uintptr_t)p | 1;
  assert((tagged & 1) && (int *)(tagged & ~(uintptr_t)1) == p);
}
