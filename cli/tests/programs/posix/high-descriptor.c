// expect: UNKNOWN
// run: --preset bmc-sat
// output: descriptors from 1024 on
#include <fcntl.h>
#include <sys/select.h>
int main(void) {
  fd_set set = {0};
  int file = open("/dev/null", O_RDONLY);
  if (file >= 0) FD_SET(file, &set);
}
