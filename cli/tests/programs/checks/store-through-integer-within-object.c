// expect: TRUE
// run: --checks assertions
#include <assert.h>
#include <stdint.h>
unsigned char input(void);
int a[4], b, is_below;
int main(void) {
  is_below = (uintptr_t)a < (uintptr_t)&b;
  *(int *)((uintptr_t)a + input() % 4 * sizeof(int)) = 1;
  assert(b == 0);
}
