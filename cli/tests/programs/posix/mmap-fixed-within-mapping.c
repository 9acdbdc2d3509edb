// expect: UNKNOWN
// run: --preset absint --verbose
// output: proved [out-of-bounds-write] `counts[argc & 3]`
// no-output: proved [assertion]
#include <assert.h>
#include <sys/mman.h>
int counts[4];
int main(int argc, char **argv) {
  char *page = mmap(0, 1, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (page == MAP_FAILED) return 1;
  char *same = mmap(page, 1, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
  if (same == MAP_FAILED) return 1;
  counts[argc & 3] = 1;
  *page = 0;
  *same = 9;
  assert(*page == 0);
}
