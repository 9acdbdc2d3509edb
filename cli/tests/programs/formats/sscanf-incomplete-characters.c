// expect: UNKNOWN
// run: --preset bmc-sat
// output: whether 'sscanf' converts an incomplete item
// It holds with glibc 2.41, but not with 2.43.
#include <assert.h>
#include <stdio.h>
int main(void) {
  char text[4];
  assert(sscanf("ab", "%4c", text) != EOF);
}
