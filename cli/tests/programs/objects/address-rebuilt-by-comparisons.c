// expect: UNKNOWN
// run: --32 --checks assertions --preset bmc-sat
// output: cannot be executed
#include <assert.h>
int x;
int main(void) {
  unsigned address = (unsigned)&x, copy = 0;
  for (unsigned bit = 1u << 31; bit; bit >>= 1)
    if (copy + bit <= address) copy += bit;
  *(int *)copy = 1;
  assert(x == 0);
}
