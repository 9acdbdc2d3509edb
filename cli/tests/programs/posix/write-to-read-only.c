// expect: UNKNOWN
// run: --preset bmc
// output: open for writing
#include <assert.h>
#include <fcntl.h>
#include <unistd.h>
int main(void) {
  int file = open("input", O_RDONLY);
  if (file < 0 || file > 100) return 0;
  assert(write(file, "x", 1) < 0);
}
