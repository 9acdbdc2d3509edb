// expect: UNKNOWN
// output: 'getsockopt' in its length
#include <assert.h>
#include <sys/socket.h>
int main(void) {
  int type;
  socklen_t length = sizeof type;
  if (getsockopt(0, SOL_SOCKET, SO_TYPE, &type, &length)) return 0;
  assert(length == 0 || length == sizeof type);
}
