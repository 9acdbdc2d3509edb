// expect: TRUE
// run: --checks default,leaks
// run: --checks assertions
#include <assert.h>
#include <fcntl.h>
#include <stddef.h>
#include <sys/mman.h>
#include <sys/stat.h>
int main(void) {
  int *zeros = mmap(NULL, 100, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (zeros == MAP_FAILED) return 1;
  assert(zeros[3] == 0);
  struct stat status;
  int file = open("data", O_RDONLY);
  if (file < 0 || fstat(file, &status)) return 1;
  char *text = mmap(NULL, status.st_size, PROT_READ, MAP_PRIVATE, file, 0);
  if (text == MAP_FAILED) return 1;
  for (off_t i = 0; i < status.st_size; i++) zeros[0] ^= text[i];
  return munmap(text, status.st_size);
}
