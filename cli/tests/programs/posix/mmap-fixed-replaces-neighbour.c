// expect: UNKNOWN
// run: --preset absint --verbose
// output: a mapping at a fixed address
// no-output: proved [assertion]
#include <assert.h>
#include <sys/mman.h>
static _Alignas(4096) int pair[2];
static int neighbour;
int main(void) {
  neighbour = 1;
  mmap(pair, sizeof pair, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
  assert(neighbour == 1);
}
