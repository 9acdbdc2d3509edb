// expect: TRUE
// A write to the file changes only the contents of its mapping.
#include <assert.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>
int main(void) {
  int file = open("data", O_RDWR);
  if (lseek(file, 0, SEEK_END) < 1) return 0;
  unsigned char *bytes = mmap(0, 1, PROT_READ, MAP_SHARED, file, 0);
  if (bytes == MAP_FAILED) return 0;
  char seen[256];
  write(file, "a", 1);
  seen[bytes[0]] = 1;
}
