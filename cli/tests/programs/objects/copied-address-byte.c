// expect: UNKNOWN
// run: --64
// output: bits of an address
#include <string.h>
void reach_error(void);
int main(void) {
  int a, *p = &a;
  unsigned char bytes[8];
  memcpy(bytes, &p, 8);
  if (bytes[2]) reach_error();
}
