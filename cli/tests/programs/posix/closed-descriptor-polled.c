// expect: UNKNOWN
// run: --preset bmc
// output: closed descriptor
#include <assert.h>
#include <poll.h>
#include <unistd.h>
int main(void) {
  struct pollfd polled = {0, POLLIN, 0};
  close(0);
  if (poll(&polled, 1, 0) >= 0) assert(polled.revents & POLLNVAL);
}
