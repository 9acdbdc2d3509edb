// expect: UNKNOWN
// run: --preset bmc --steplimit 1G
// output: the size of a file that the program has written
#include <assert.h>
#include <fcntl.h>
#include <unistd.h>
int main(void) {
  int file = open("record", O_RDWR | O_CREAT | O_EXCL, 0600);
  if (file < 0 || write(file, "abc", 3) != 3) return 1;
  assert(lseek(file, 0, SEEK_END) <= 3);
}
