// expect: TRUE
// run: --64 --preset bmc-la
// The byte that the previous iteration has read is not 0, so it is not the last one.
#include <stdlib.h>
size_t nondet_size_t(void);

int main(void) {
  size_t size = nondet_size_t(), length = 0;
  if (size == 0 || size > 1000) return 0;
  char *text = malloc(size);
  if (!text) return 0;
  text[size - 1] = 0;
  while (text[length]) length++;
  return length == 3;
}
