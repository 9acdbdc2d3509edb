// expect: UNKNOWN
// run: --steplimit 1G
// output: must `census_begin` be called before `census_add`?
#include <stdlib.h>
struct census { unsigned *counts; };
struct census *census_new(void) { return calloc(1, sizeof(struct census)); }
int census_begin(struct census *c) {
  if (!c->counts) c->counts = calloc(256, sizeof *c->counts);
  return c->counts ? 0 : -1;
}
void census_add(struct census *c, const unsigned char *data, size_t size) {
  for (size_t i = 0; i < size; i++) c->counts[data[i]]++;
}
void census_free(struct census *c) { free(c->counts); free(c); }
