// expect: TRUE
// run: --max-len 100
// output: calls of widen: 'in' points to 'size' bytes; 'out' points to '2 * size' bytes, as learnt from runs
// output: calls of first: 'text' points to a string
// output: calls of next: the target of 'cursor' points to '*left' bytes
// output: at most 100 (see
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
