// expect: UNKNOWN
// run: --steplimit 200M --sample program
// output: the distance of two objects on the stack
#include <assert.h>
#include <stdint.h>
static uintptr_t base;
static void check(void) {
  char here;
  assert(base - (uintptr_t)&here < 1000000);
}
int main(void) {
  char start;
  base = (uintptr_t)&start;
  check();
}
