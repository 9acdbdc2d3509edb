// expect: FALSE
// run: --64 --steplimit 300M
// output: write to read-only memory in `*page`
// no-output: both a proof
// The second store fails, although the first one does not.
#include <sys/mman.h>
void seal(char *page) {
  page[0] = 1;
  mprotect(page, 4096, PROT_READ);
  *page = 2;
}
int main(void) {
  char *page = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (page != MAP_FAILED) seal(page);
}
