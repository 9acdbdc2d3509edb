// expect: TRUE
#include <assert.h>
#include <stdlib.h>
void get(int *);
int *make(void) { return calloc(1, sizeof(int)); }
int main(void) {
  int *p = make(), *q = make();
  get(p);
  if (q) assert(*q == 0);
  free(p);
  free(q);
}
