// expect: TRUE
// run: --64 --preset absint
// No test below lets 0 pass, so no scan leaves the string.
#include <stdlib.h>
size_t nondet_size_t(void);

int main(void) {
  size_t size = nondet_size_t();
  if (size == 0 || size > 1000000) return 0;
  char *text = malloc(size);
  if (!text) return 0;
  text[size - 1] = 0;
  const char *p = text;
  while ((*p & 0x60) == 0x40) p++;
  while (*p & 0x80) p++;
  while ((*p | 32) == 'e') p++;
  while ((*p ^ 1) == 'b') p++;
  while ((unsigned char)*p >> 6 == 2) p++;
  while (((unsigned char)*p & 0xc0) == 0x80) p++;
  return *p == 1;
}
