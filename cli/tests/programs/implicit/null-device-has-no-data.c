// expect: UNKNOWN
// run: --preset bmc-sat
// output: what the program reads from /dev/null
#include <assert.h>
#include <stdio.h>

int main(void) {
  FILE *nothing = fopen("/dev/null", "r");
  if (nothing) assert(getc(nothing) == EOF);
}
