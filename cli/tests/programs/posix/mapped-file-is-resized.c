// expect: TRUE
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

int main(void) {
  int file = open("out", O_RDWR | O_CREAT, 0600);
  if (file < 0 || ftruncate(file, 8192)) return 1;
  char *bytes = mmap(0, 8192, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (bytes == MAP_FAILED) return 1;
  bytes[5000] = 1;
  munmap(bytes, 8192);
  return ftruncate(file, 10);
}
