// expect: UNKNOWN
// run: --preset bmc-sat
// output: socket option is empty
// Linux stores the length 0 for a socket that is bound to no device; UBSan reports the index -1.
#include <sys/socket.h>

int main(void) {
  int file = socket(AF_UNIX, SOCK_STREAM, 0);
  char device[16];
  socklen_t length = sizeof device;
  if (file < 0 || getsockopt(file, SOL_SOCKET, SO_BINDTODEVICE, device, &length)) return 0;
  return device[(int)length - 1];
}
