// expect: UNKNOWN
// run: --steplimit 300M
// output: what the program reads from /dev/zero
// A short read is no environment that can occur (null(4)).
#include <assert.h>
#include <fcntl.h>
#include <unistd.h>

static int open_input(const char *path) { return open(path, O_RDONLY); }

int main(void) {
  char key[16];
  int device = open_input("/dev/zero");
  if (device < 0) return 1;
  ssize_t length = read(device, key, sizeof key);
  assert(length < 0 || length == sizeof key);
  return 0;
}
