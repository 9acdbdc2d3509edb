// expect: UNKNOWN
// run: --preset bmc
// output: the lowest one that is free
#include <assert.h>
#include <fcntl.h>
#include <unistd.h>
int main(void) {
  close(0);
  int file = open("/dev/null", O_RDONLY);
  if (file <= 100) assert(file <= 0);
}
