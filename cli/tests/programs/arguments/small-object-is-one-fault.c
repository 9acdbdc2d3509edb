// expect: FALSE
// output: out-of-bounds-write
// no-output: 2 violations
// no-output: both a proof
#include <stdio.h>
int main(void) {
  char *text = 0;
  unsigned capacity = 0;
  return getdelim(&text, (size_t *)&capacity, ':', stdin) < 0;
}
