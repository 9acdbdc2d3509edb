// expect: UNKNOWN
// run: --32 --steplimit 300M --verbose
// output: unknown [unsupported] `*page = 2`
// The second store fails, although the first one does not.
#include <assert.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>
void seal(char *page) {
  page[0] = 1;
  mprotect(page, 4096, PROT_READ);
  *page = 2;
}
int main(void) {
  char *page = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (page != MAP_FAILED) seal(page);
}
