// expect: UNKNOWN
// run: --64 --steplimit 1G
// output: does `pair_new` require `element_size <= 8`?
#include <stdlib.h>
#include <string.h>
struct pair { size_t element_size; char data[64]; };
struct pair *pair_new(size_t element_size) {
  struct pair *pair = element_size <= 32 ? calloc(1, sizeof *pair) : 0;
  if (pair) pair->element_size = element_size;
  return pair;
}
char pair_peek(struct pair *pair) { char scratch[8] = {0}; memcpy(scratch, pair->data, pair->element_size); return *scratch; }
void pair_free(struct pair *pair) { free(pair); }
