// expect: FALSE
// run: --spec ../../../../examples/valid-memsafety.prp --confirm --self-check
// output: Confirmed:
// output: accepted by the self-check
// no-output: Not confirmed
// output: (valid-deref)
// output: allocated here
// output: freed here
// output: 4 bytes at offset 4 of a heap object of 16 bytes
#include <stdlib.h>
int main(void) {
  int *p = malloc(16);
  free(p);
  return p[1];
}
