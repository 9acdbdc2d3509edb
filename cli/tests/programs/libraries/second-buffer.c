// expect: FALSE
// run: --steplimit 1G
// output: out-of-bounds-read
#include <stddef.h>
// The position survives a change to a shorter buffer.
struct reader { const unsigned char *data; size_t size, at; };
void reader_init(struct reader *r) { r->data = 0; r->size = r->at = 0; }
void reader_set(struct reader *r, const unsigned char *data, size_t size) {
  if (size < 2) return;
  r->data = data;
  r->size = size;
}
int reader_next(struct reader *r) { return r->at == r->size ? -1 : r->data[r->at++]; }
