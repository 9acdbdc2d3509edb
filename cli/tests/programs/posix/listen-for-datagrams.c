// expect: UNKNOWN
// run: --preset bmc
// output: whether a socket can listen
#include <assert.h>
#include <sys/socket.h>

int main(void) {
  int file = socket(AF_INET, SOCK_DGRAM, 0);
  if (file < 0) return 0;
  assert(listen(file, 1) < 0);
}
