// expect: UNKNOWN
// run: --preset bmc
// output: whether a socket is connected
#include <assert.h>
#include <sys/socket.h>
#include <unistd.h>

int main(void) {
  int file = socket(AF_INET, SOCK_DGRAM, 0);
  if (file < 0) return 0;
  assert(write(file, "a", 1) < 0);
}
