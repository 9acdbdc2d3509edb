// expect: UNKNOWN
// run: --steplimit 500M
// output: may `frame_make` return a pointer that must not be read
// output: may `frame_store` return a pointer that must not be read
#include <stdlib.h>
unsigned char *frame_make(_Bool is_long, size_t *length) {
  *length = 4;
  if (is_long) *length += 2;
  return calloc(4, 1);
}
void frame_store(unsigned char **frame, size_t *length) { *frame = calloc(4, 1), *length = 5; }
