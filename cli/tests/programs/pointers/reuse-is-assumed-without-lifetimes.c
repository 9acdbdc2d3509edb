// expect: TRUE
// run: --checks assertions
// output: Assumed: no address reuse
// The use of `old` is undefined, and is not checked.
#include <assert.h>
#include <stdlib.h>
int main(void) {
  char *old = malloc(1);
  if (!old) return 0;
  free(old);
  assert(malloc(1) != old);
}
