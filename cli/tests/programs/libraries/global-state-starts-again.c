// expect: UNKNOWN
// run: --steplimit 500M
// output: is the library never used again after `cache_destroy`?
#include <stdlib.h>
static char *cache;
int cache_init(void) {
  if (!cache) cache = calloc(8, 1);
  return cache ? 0 : -1;
}
int cache_first(void) { return cache[0]; }
void cache_destroy(void) { free(cache); }
