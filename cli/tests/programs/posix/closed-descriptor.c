// expect: UNKNOWN
// run: --preset bmc-sat
// output: closed descriptor
#include <assert.h>
#include <fcntl.h>
#include <unistd.h>
int main(void) {
  int file = open("/dev/null", O_WRONLY);
  if (file < 0 || file > 100) return 0;
  close(file);
  assert(write(file, "x", 1) < 0);
}
