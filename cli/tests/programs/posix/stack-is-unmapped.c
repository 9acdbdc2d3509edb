// expect: UNKNOWN
// run: --steplimit 300M
// output: 'munmap' of an object that 'mmap' has not returned
#include <sys/mman.h>

int main(void) {
  char *page = __builtin_alloca(4096);
  *page = 1;
  if (munmap(page, 4096)) return 1;
  return *page;
}
