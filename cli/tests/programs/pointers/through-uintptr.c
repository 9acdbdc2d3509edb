// expect: TRUE
// no-output: Assumed
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  int *p = malloc(sizeof *p);
  if (!p) return 0;
  uintptr_t handle = (uintptr_t)p;
  *(int *)handle = 3;
  assert((int *)handle == p && *p == 3);
}
