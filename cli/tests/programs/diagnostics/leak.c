// expect: FALSE
// run: --spec ../../../../examples/valid-memsafety.prp --confirm --self-check
// run: --spec ../../../../examples/valid-memcleanup.prp --confirm --self-check
// output: Confirmed:
// output: accepted by the self-check
// no-output: Not confirmed
// output: violation (valid-mem
// output: a heap object of 12 bytes is not freed
// output: allocated here
#include <stdlib.h>
int main(void) {
  int *p = malloc(4), *q = malloc(12);
  q = p;
  free(q);
}
