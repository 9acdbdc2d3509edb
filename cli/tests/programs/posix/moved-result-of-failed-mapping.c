// expect: UNKNOWN
// run: --preset absint --no-test-cases --verbose
// output: unknown [invalid-pointer]
// no-output: proved [invalid-pointer] `*second`
// One past `MAP_FAILED` differs from it, and still points to nothing.
#include <sys/mman.h>
int main(void) {
  char *page = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  char *second = page + 2;
  if (second != MAP_FAILED) *second = 1;
}
