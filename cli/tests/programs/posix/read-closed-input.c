// expect: UNKNOWN
// run: --preset bmc
// output: stream is open for reading
#include <assert.h>
#include <stdio.h>
#include <unistd.h>
int main(void) {
  close(0);
  assert(getchar() == EOF);
}
