// expect: UNKNOWN
// run: --preset bmc
// output: stream is open for reading
#include <assert.h>
#include <stdio.h>
int main(void) {
  FILE *file = fopen("log", "a");
  if (file) assert(fgetc(file) == EOF);
}
