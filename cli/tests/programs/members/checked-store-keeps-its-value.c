// expect: TRUE
// run: --64
#include <assert.h>
#include <cpa.h>
unsigned char level = 255;
cpa_global_invariant(level < 10 && level != 7)
int main(void) {
  assert(level++ == 255);
  assert(++level == 1);
  assert((level += 2) == 3 && level == 3);
}
