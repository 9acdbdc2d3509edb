// expect: FALSE
// run:
// run: --checks assertions
#include <assert.h>
#include <stdlib.h>
void get(int *);
int main(void) {
  int *p = calloc(3, sizeof *p);
  if (!p) return 0;
  get(p);
  assert(p[2] == 0);
}
