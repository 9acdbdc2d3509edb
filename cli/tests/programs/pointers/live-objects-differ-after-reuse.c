// expect: TRUE
// run: --preset bmc-sat --verbose
// no-output: address reuse
#include <assert.h>
#include <stdlib.h>
int main(void) {
  free(malloc(1));
  char *one = malloc(1), *other = malloc(1);
  assert(!one || one != other);
  free(one);
  free(other);
}
