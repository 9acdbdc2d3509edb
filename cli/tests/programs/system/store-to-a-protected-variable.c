// expect: UNKNOWN
// run: --64 --steplimit 100M --verbose
// output: pages may have been protected
// output: proved [out-of-bounds-write] `local[
#include <stdint.h>
#include <sys/mman.h>

static int settings[8], neighbour[8];

int main(int argc, char **argv) {
  int local[8];
  mprotect((void *)((uintptr_t)settings & -4096), 4096, PROT_READ);
  local[argc % 8] = 0;
  neighbour[argc % 8] = 1;
}
