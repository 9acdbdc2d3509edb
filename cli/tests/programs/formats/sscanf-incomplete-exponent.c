// expect: UNKNOWN
// run: --preset bmc-sat
// output: whether 'sscanf' converts an incomplete item
// It holds with glibc 2.41, but not with 2.43.
#include <assert.h>
#include <stdio.h>
int main(void) {
  float value;
  assert(sscanf("12em", "%f", &value) == 1);
}
