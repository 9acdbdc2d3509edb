// expect: UNKNOWN
// run: --preset absint --verbose
// output: a mapping at a fixed address
// no-output: proved [division-by-zero]
#include <sys/mman.h>
static const _Alignas(4096) int table[1024] = {1};
int position;
int main(void) {
  mmap((void *)table, sizeof table, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
  int divisor = table[position];
  return 10 / divisor;
}
