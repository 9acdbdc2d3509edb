// expect: UNKNOWN
// run: --preset bmc-sat
// output: contents of a stream's buffer
#include <assert.h>
#include <stdio.h>
static char buffer[64];
int main(void) {
  setvbuf(stdout, buffer, _IOFBF, sizeof buffer);
  buffer[0] = 0;
  printf("x");
  assert(buffer[0] == 0);
}
