// expect: UNKNOWN
// run: --steplimit 200M
// output: bits of an address
#include <assert.h>
#include <stdint.h>
int main(void) {
  uintptr_t earlier;
  {
    int first[9];
    earlier = (uintptr_t)first;
  }
  int second[9];
  assert(earlier != (uintptr_t)second);
}
