// expect: UNKNOWN
// run: --preset bmc
// output: closed descriptor
#include <assert.h>
#include <stdio.h>
#include <unistd.h>
int main(void) {
  fclose(stdout);
  assert(write(1, "x", 1) < 0);
}
