// expect: UNKNOWN
// run: --preset bmc
// output: whether a socket is connected
#include <assert.h>
#include <sys/socket.h>

int main(void) {
  int file = socket(AF_INET, SOCK_STREAM, 0);
  if (file < 0) return 0;
  char byte;
  assert(recv(file, &byte, 1, 0) < 0);
}
