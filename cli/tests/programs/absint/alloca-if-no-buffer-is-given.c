// expect: FALSE
// output: widths[argc + 3]
// The variable that may receive a block of `alloca` holds the caller's array, which outlives the call.
#include <stdlib.h>

static int checksum(char *scratch, int size) {
  if (!scratch) scratch = alloca(size);
  scratch[0] = 1;
  return scratch[0];
}
int widths[4];
int main(int argc, char **argv) {
  if (argc > 64) return 1;
  char line[argc + 8];
  checksum(line, 8);
  line[1] = 2;
  return widths[argc + 3];
}
