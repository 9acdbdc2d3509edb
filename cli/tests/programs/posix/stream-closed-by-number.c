// expect: UNKNOWN
// run: --preset bmc
// output: which descriptor a stream holds
#include <assert.h>
#include <stdio.h>
#include <unistd.h>

int main(void) {
  FILE *stream = fopen("data", "r");
  if (!stream) return 0;
  if (dup2(1, 3) < 0) return 0;
  assert(fgetc(stream) == EOF);
}
