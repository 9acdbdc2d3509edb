// expect: UNKNOWN
// run: --preset bmc
// output: stream is open for reading
#include <assert.h>
#include <stdio.h>
int main(void) {
  int number;
  assert(fscanf(stdout, "%d", &number) != 1);
}
