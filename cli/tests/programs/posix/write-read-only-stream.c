// expect: UNKNOWN
// run: --preset bmc
// output: stream is open for writing
#include <assert.h>
#include <stdio.h>
int main(void) {
  FILE *file = fopen("input", "rb");
  if (file) assert(fprintf(file, "x") < 0);
}
