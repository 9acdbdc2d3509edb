// expect: FALSE
// run: --64
#include <assert.h>
int main(void) {
  const unsigned char unit[] = "°C";
  assert(unit[0] != 0xb0);
}
