// expect: FALSE
// run: --preset bmc-la
// run: --preset value-la
// run: --preset predicate-la
#include <stdlib.h>
int main(void) {
  char *p = malloc(1);
  for (unsigned i = 0; i < 2; i++) free(p);
}
