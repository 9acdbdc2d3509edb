// expect: UNKNOWN
// run: --64 --preset bmc-sat
// output: can fail with this 'errno'
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

int main(void) {
  int file = open("data", O_RDONLY);
  if (file >= 0 && close(file)) assert(errno != EBADF && errno != EFAULT);
}
