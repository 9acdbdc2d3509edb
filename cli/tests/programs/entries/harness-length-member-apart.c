// expect: FALSE
// run: --64 --function kind_of
// With as many bytes as length says, ASan reports the over-read.
#include <stddef.h>
#include <stdint.h>
struct view { const uint8_t *start; int flags; size_t length; };
int kind_of(const struct view *v) {
  if (v->length < 20) return -1;
  return v->start[20];
}
