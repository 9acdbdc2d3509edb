// expect: FALSE
// run: --spec ../../../../examples/valid-memsafety.prp --confirm --self-check
// output: Confirmed:
// output: accepted by the self-check
// no-output: Not confirmed
// output: (valid-free)
#include <stdlib.h>
int main(void) {
  int *p = malloc(16);
  free(p);
  free(p);
}
