// expect: UNKNOWN
// run: --64 --verbose --steplimit 1G
// output: proved [out-of-bounds-write] `counts[slot]`
// The call of mremap stays open, but it concerns no object other than the mapping.
#define _GNU_SOURCE
#include <sys/mman.h>
int counts[8];
int main(int argc, char **argv) {
  char *old = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (old == MAP_FAILED) return 0;
  char *new = mremap(old, 4096, 8192, MREMAP_MAYMOVE);
  int slot = argc % 8;
  counts[slot] = 1;
  return new == old;
}
