// expect: UNKNOWN
// run: --preset absint --verbose -D_GNU_SOURCE
// output: unknown [assertion] `assert(!is_set)`
// output: unknown [assertion] `assert(polled.revents == 0)`
// output: unknown [assertion] `assert(position >= -1)`
// output: unknown [assertion] `assert(length == 0)`
// Each assertion can fail with glibc on Linux.
#include <assert.h>
#include <poll.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <unistd.h>
int __VERIFIER_nondet_int(void);
int main(void) {
  fd_set set = {0};
  struct timeval timeout = {0, 0};
  struct pollfd polled = {0, POLLIN, 1};
  socklen_t length = 0;
  char value[8];
  off_t position;
  switch (__VERIFIER_nondet_int()) {
  case 0:
    FD_SET(900, &set);
    if (select(901, &set, 0, 0, &timeout) != 0) break;
    int is_set = FD_ISSET(900, &set);
    assert(!is_set);
    break;
  case 1:
    if (poll(&polled, 1, 0) >= 0) break;
    assert(polled.revents == 0);
    break;
  case 2:
    position = lseek(0, -8192, SEEK_SET);
    assert(position >= -1);
    break;
  case 3:
    if (getsockopt(0, SOL_SOCKET, SO_GET_FILTER, value, &length)) break;
    assert(length == 0);
    break;
  }
}
