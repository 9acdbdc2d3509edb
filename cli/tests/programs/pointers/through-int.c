// expect: FALSE
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  int *p = malloc(sizeof *p);
  if (!p) return 0;
  int handle = (int)(long)p;
  assert((long)handle == (long)p);
}
