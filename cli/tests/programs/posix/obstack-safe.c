// expect: TRUE
#include <obstack.h>
#include <stdlib.h>
#define obstack_chunk_alloc malloc
#define obstack_chunk_free free
int main(void) {
  struct obstack pool;
  obstack_init(&pool);
  obstack_1grow(&pool, 'a');
  (obstack_free)(&pool, NULL);
}
