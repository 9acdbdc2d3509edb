// expect: UNKNOWN
// run: --64 --steplimit 100M
// output: 2 open
// The file is cut through a second descriptor before it is mapped, or through its path afterwards.
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>
int main(int argc, char **argv) {
  int file = open("out", O_RDWR | O_CREAT, 0600);
  if (file < 0 || ftruncate(file, 8192)) return 1;
  if (argc > 1) return ftruncate(dup(file), 0) || mmap(0, 8192, PROT_READ, MAP_SHARED, file, 0) == MAP_FAILED;
  char *start = mmap(0, 8192, PROT_READ, MAP_SHARED, file, 0);
  return start == MAP_FAILED || truncate("out", 0) ? 1 : start[5000];
}
