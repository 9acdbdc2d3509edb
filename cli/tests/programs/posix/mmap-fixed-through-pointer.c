// expect: UNKNOWN
// run: --steplimit 300M --verbose
// output: a mapping at a fixed address
// no-output: proved [assertion]
#include <assert.h>
#include <sys/mman.h>
static _Alignas(4096) char page[4096] = {1};
void *(*map)(void *, size_t, int, int, int, off_t) = mmap;
int main(void) {
  map(page, sizeof page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
  assert(page[0] == 1);
}
