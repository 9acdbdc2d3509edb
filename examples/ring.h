#include <stddef.h>

/* A queue of bytes. Its size is a power of two, and its cursors count modulo twice the size. */
struct ring {
  char *cells;
  size_t size, in, out;
};

static inline size_t ring_level(const struct ring *r) { return (r->in - r->out) & (2 * r->size - 1); }

static inline void ring_put(struct ring *r, char byte) {
  if (ring_level(r) == r->size) return;
  r->cells[r->in & (r->size - 1)] = byte;
  r->in = (r->in + 1) & (2 * r->size - 1);
}

static inline void ring_drop(struct ring *r) {
  if (ring_level(r) > 0) r->out = (r->out + 1) & (2 * r->size - 1);
}
