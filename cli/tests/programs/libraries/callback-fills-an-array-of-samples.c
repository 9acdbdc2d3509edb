// expect: UNKNOWN
// output: changes only argument_2 elements at argument_1
// output: does `last_level` restrict what `read` may read, write or return?
#include <stddef.h>
static int levels[4];
int last_level(int (*read)(unsigned short *samples, size_t count)) {
  unsigned short samples[3] = {0};
  if (read(samples, 3) != 0) return 0;
  return levels[samples[2]];
}
