// expect: UNKNOWN
// output: short-file
// The terminator of a file of 4096 bytes lies in a page of its own.
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

int main(void) {
  struct stat status;
  int file = open("text", O_RDONLY);
  if (file < 0 || fstat(file, &status) || status.st_size > 100000) return 1;
  const char *text = mmap(0, status.st_size + 1, PROT_READ, MAP_PRIVATE, file, 0);
  return text != MAP_FAILED && text[status.st_size];
}
