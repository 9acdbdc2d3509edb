// expect: UNKNOWN
// run: --steplimit 5G
// output: unknown [out-of-bounds-write] `slots
// The input 4711 writes slots[8].
#include <obstack.h>
#include <stdio.h>
#include <stdlib.h>
#define obstack_chunk_alloc malloc
#define obstack_chunk_free free

char *slots[8];

int main(void) {
  struct obstack pool;
  obstack_init(&pool);
  char *name = obstack_copy0(&pool, "key", 3);
  unsigned key;
  if (scanf("%u", &key) != 1) return 1;
  slots[(key % 4712 + 1) / 589] = name;
  return 0;
}
