// expect: UNKNOWN
// run: --steplimit 300M --verbose
// output: unknown [assertion]
// output: proved [division-by-zero]
// Both mappings show the same bytes, which matters to no other code.
#include <assert.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>
int main(void) {
  int file = open("data", O_RDWR);
  char *one = mmap(0, 1, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  char *other = mmap(0, 1, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (one == MAP_FAILED || other == MAP_FAILED) return 0;
  char before = *other;
  *one = before ^ 1;
  if (file > 3) assert(*other == before);
  return 100 / ((before & 1) + 1);
}
