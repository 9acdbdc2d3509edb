// expect: FALSE
// run: --function level
// output: changes only argument_2 elements at argument_1
#include <stddef.h>
static int levels[256];
int level(int (*read)(unsigned short *samples, size_t count)) {
  unsigned short frame[2] = {0};
  return read(frame, 2) ? 0 : levels[frame[1] >> 7];
}
