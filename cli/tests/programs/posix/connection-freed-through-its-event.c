// expect: UNKNOWN
// run: --steplimit 100M --verbose
// output: [use-after-free] `*connection`
// no-output: proved [use-after-free] `*connection`
// A `free` of an unknown pointer may end any exposed block.
#include <stdlib.h>
#include <sys/epoll.h>

int main(void) {
  int poller = epoll_create(1), *connection = calloc(1, sizeof *connection);
  if (!connection) return 1;
  struct epoll_event wanted = {EPOLLOUT, {connection}}, got;
  epoll_ctl(poller, EPOLL_CTL_ADD, 1, &wanted);
  if (epoll_wait(poller, &got, 1, 0) == 1) free(got.data.ptr);
  return *connection;
}
