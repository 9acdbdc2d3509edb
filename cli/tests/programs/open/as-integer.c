// expect: UNKNOWN
// output: may change
#include <assert.h>
void use(long);
int main(void) {
  int x = 0;
  long address = (long)&x;
  use(address);
  assert(x == 0);
}
