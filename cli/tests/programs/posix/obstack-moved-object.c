// expect: UNKNOWN
// run: --steplimit 300M --verbose --no-test-cases
// output: unknown [use-after-free] `*start`
// An object that grows may move to another chunk.
#include <obstack.h>
#include <stdlib.h>
#define obstack_chunk_alloc malloc
#define obstack_chunk_free free
int main(void) {
  struct obstack pool;
  obstack_init(&pool);
  char *start = obstack_base(&pool);
  obstack_blank(&pool, 5000);
  return *start;
}
