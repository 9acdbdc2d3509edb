// expect: TRUE
// run: --list-open
// no-output: a file that is mapped
#include <sys/mman.h>
int main(void) {
  char *page = mmap(0, 1, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  return page == MAP_FAILED || *page;
}
