// expect: TRUE
// run: --64
#include <assert.h>
int main(void) {
  _Alignas(long) char pool[8] = {1};
  assert(pool[0] == 1);
  return 0;
}
