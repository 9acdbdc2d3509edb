// expect: UNKNOWN
// run: --checks assertions
// output: an access through an integer that has left its object
#include <assert.h>
#include <stdint.h>
void set(int *);
static int a, b;
int main(void) {
  if ((uintptr_t)&a + 8 == (uintptr_t)&b) {
    set((int *)((uintptr_t)&a + 8));
    assert(b == 0);
  }
}
