// expect: FALSE
// output: other processes may change a file
#include <assert.h>
#include <fcntl.h>
#include <unistd.h>
int main(void) {
  char byte;
  int file = open("shared", O_RDWR);
  if (file < 0 || pwrite(file, "x", 1, 0) != 1 || pread(file, &byte, 1, 0) != 1) return 0;
  assert(byte == 'x');
}
