// expect: UNKNOWN
// run: --preset bmc
// output: is a socket
#include <assert.h>
#include <fcntl.h>
#include <sys/socket.h>
int main(void) {
  int file = open("output", O_RDWR);
  assert(send(file, "x", 1, 0) < 0);
}
