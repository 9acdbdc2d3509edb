// expect: UNKNOWN
// run: --64 --preset bmc-sat
// output: a socket behaves like a file
#include <assert.h>
#include <sys/socket.h>
#include <unistd.h>

int main(void) {
  assert(lseek(socket(AF_UNIX, SOCK_STREAM, 0), 0, SEEK_END) < 0);
}
