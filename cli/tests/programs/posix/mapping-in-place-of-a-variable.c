// expect: TRUE
// The pointer may have a variable, but not where it is unmapped.
#include <sys/mman.h>

static char fallback[4096];

int main(void) {
  char *page = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (page == MAP_FAILED) page = fallback;
  page[1] = 1;
  if (page != fallback) munmap(page, 4096);
  return fallback[1];
}
