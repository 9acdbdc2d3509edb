// expect: UNKNOWN
// run: --64 --steplimit 100M --verbose
// output: pages may have been protected
// output: unknown [unsupported] `neighbour[
#include <stdint.h>
#include <sys/mman.h>

static int settings[8], neighbour[8];

int main(int argc, char **argv) {
  mprotect((void *)((uintptr_t)settings & -4096), 4096, PROT_READ);
  neighbour[argc & 7] = 1;
}
