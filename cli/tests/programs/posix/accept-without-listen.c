// expect: UNKNOWN
// run: --preset bmc
// output: socket listens
#include <assert.h>
#include <sys/socket.h>
int main(void) {
  int server = socket(AF_INET, SOCK_STREAM, 0);
  assert(accept(server, 0, 0) < 0);
}
