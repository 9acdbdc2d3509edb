// expect: UNKNOWN
// run: --preset bmc
// output: in the value of the option
#include <assert.h>
#include <sys/socket.h>
int main(void) {
  int on = 1, value;
  socklen_t length = sizeof value;
  if (setsockopt(0, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on)) return 0;
  if (getsockopt(0, SOL_SOCKET, SO_REUSEADDR, &value, &length) || length != sizeof value) return 0;
  assert(value);
}
