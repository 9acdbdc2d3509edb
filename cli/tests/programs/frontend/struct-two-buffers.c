// expect: TRUE
// A structure is initialised with two nested calls whose inner function allocates.
#include <stdlib.h>
struct buffers { char *in, *out; };

static char *reserve(size_t size) { return malloc(size); }
static char *terminated(char *p) { if (p) *p = 0; return p; }

int main(void) {
  struct buffers b = {.in = terminated(reserve(8)), .out = terminated(reserve(16))};
  free(b.in);
  free(b.out);
}
