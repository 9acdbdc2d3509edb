// expect: UNKNOWN
// run: --64
// output: bits of an address
#include <string.h>
void reach_error(void);
int main(void) {
  int a, *p = &a;
  unsigned long word;
  memcpy(&word, &p, 8);
  if (word >> 40) reach_error();
}
