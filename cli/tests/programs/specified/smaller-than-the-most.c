// expect: UNKNOWN
// run: --64 --preset absint
// output: [unchecked-call]
// The function may need 16 bytes, so a smaller buffer is neither proved nor a violation.
#include <uchar.h>
int main(void) {
  char bytes[2];
  mbstate_t state = {0};
  return c32rtomb(bytes, 'a', &state);
}
