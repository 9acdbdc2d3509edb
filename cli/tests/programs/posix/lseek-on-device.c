// expect: UNKNOWN
// run: --preset bmc-sat
// output: 'lseek' on a device
// On Linux, lseek on /dev/null succeeds and returns 0; the compiled program fails.
#include <assert.h>
#include <fcntl.h>
#include <unistd.h>

int main(void) {
  int file = open("/dev/null", O_RDONLY);
  off_t position = lseek(file, 5, SEEK_SET);
  assert(position < 0 || position == 5);
}
