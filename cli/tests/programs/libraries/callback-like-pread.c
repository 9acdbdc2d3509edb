// expect: UNKNOWN
// output: does `first_code` restrict what `read` may read, write or return?
#include <stddef.h>
static int codes[4];
int first_code(long (*read)(void *file, void *buffer, size_t size, size_t offset), void *file) {
  unsigned char head[4] = {0};
  if (read(file, head, sizeof head, 0) != sizeof head) return 0;
  return codes[head[0]];
}
