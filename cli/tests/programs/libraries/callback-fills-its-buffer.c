// expect: FALSE
// output: 'receive' points to a function that changes only argument_2 bytes at argument_1
// output: `seen[head[0]]`
#include <stddef.h>
static int seen[4];
int poll_once(int (*receive)(unsigned char *buffer, size_t size)) {
  unsigned char head[2] = {0};
  if (receive(head, sizeof head) != 0) return -1;
  seen[head[0]] = 1;
  return 0;
}
