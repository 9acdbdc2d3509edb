// expect: UNKNOWN
// run: --bmc-incremental
// output: not modelled
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  int x, y;
  assert(&x + 1 != &y);
}
