// expect: UNKNOWN
// run: --steplimit 2G
// output: may also write to
#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>
int main(void) {
  int file = open("data", O_RDWR);
  if (file < 0 || lseek(file, 0, SEEK_END) < 1) return 0;
  char *bytes = mmap(NULL, 1, PROT_READ, MAP_SHARED, file, 0);
  if (bytes == MAP_FAILED) return 0;
  char before = bytes[0];
  dprintf(file, "%c", before ^ 1);
  assert(bytes[0] == before);
}
