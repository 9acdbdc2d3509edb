// expect: UNKNOWN
// output: short-file
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

int main(void) {
  struct stat status;
  int file = open("one", O_RDONLY);
  if (file < 0 || fstat(file, &status) || close(file)) return 1;
  file = open("other", O_RDONLY);
  const char *text = mmap(0, status.st_size, PROT_READ, MAP_PRIVATE, file, 0);
  return text != MAP_FAILED && text[0];
}
