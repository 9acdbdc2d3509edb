// expect: UNKNOWN
// output: short-file
// An empty file gives SIGBUS.
#include <fcntl.h>
#include <sys/mman.h>

int main(int argc, char **argv) {
  int file = argc > 1 ? open(argv[1], O_RDONLY) : -1;
  if (file < 0) return 1;
  const char *header = mmap(0, 512, PROT_READ, MAP_PRIVATE, file, 0);
  if (header == MAP_FAILED) return 1;
  return header[0] == 'D';
}
