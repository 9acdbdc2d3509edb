// expect: TRUE
// output: Assumed: all objects of an execution, also the freed ones, fit into the address space
#include <assert.h>
#include <stdlib.h>
size_t size(void);
int main(void) {
  free(malloc(size()));
  int *p = calloc(1, sizeof *p);
  assert(!p || *p == 0);
}
