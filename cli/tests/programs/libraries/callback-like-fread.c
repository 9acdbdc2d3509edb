// expect: UNKNOWN
// output: changes only argument_2 * (argument_3 ? argument_3 : 1) bytes at argument_1
// output: does `next_code` restrict what `read` may read, write or return?
#include <stddef.h>
static int codes[4];
int next_code(size_t (*read)(void *buffer, size_t size, size_t count, void *stream)) {
  unsigned char head[4] = {0};
  if (read(head, 1, sizeof head, NULL) != sizeof head) return 0;
  return codes[head[3]];
}
