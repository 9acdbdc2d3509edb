// expect: TRUE
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

int main(void) {
  struct stat status;
  int one = open("one", O_RDONLY), other = open("other", O_RDONLY);
  if (one < 0 || other < 0 || fstat(one, &status) || status.st_size < 1) return 1;
  off_t size = lseek(other, 0, SEEK_END);
  if (size <= 0) return 1;
  const char *header = mmap(0, 512, PROT_READ, MAP_PRIVATE, one, 0);
  const char *whole = mmap(0, size, PROT_READ, MAP_PRIVATE, other, 0);
  return header != MAP_FAILED && whole != MAP_FAILED && header[511] == whole[size - 1];
}
