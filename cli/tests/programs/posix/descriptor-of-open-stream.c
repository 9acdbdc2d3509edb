// expect: UNKNOWN
// run: --preset bmc
// output: stream holds
#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
int main(void) {
  if (fopen("first", "r")) assert(open("second", O_RDONLY) != 3);
}
