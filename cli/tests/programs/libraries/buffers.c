// expect: TRUE
// run: --max-len 100
// output: calls of widen: 'out' has room for 8 times 'size' and 256 more elements; 'in' has 'size' bytes
// output: calls of first: 'text' is a string
// output: calls of next: 'cursor' points to a pointer that has 'left' bytes
// output: at most 100 elements
#include <stddef.h>
void widen(unsigned char *out, const unsigned char *in, size_t size) {
  for (size_t i = 0; i < size; i++) out[2 * i] = out[2 * i + 1] = in[i];
}
char first(const char *text) { return text[0]; }
int next(const char **cursor, size_t *left) {
  if (*left == 0) return -1;
  --*left;
  return *(*cursor)++;
}
