// expect: UNKNOWN
// run: --preset absint
// output: unknown [out-of-bounds-read] `table[*first]`
// The store through an integer resets the cursor, so both blocks are the same.
#include <stdint.h>
#include <stdlib.h>
long sysconf(int);
static char pool[4096];
static struct { size_t used; } arena;
int table[4];

static void *get(size_t size) {
  if (arena.used > sizeof pool - size) exit(1);
  void *block = pool + arena.used;
  arena.used += size;
  return block;
}

int main(void) {
  uintptr_t one = sysconf(30) > 0;
  int *first = get(8);
  *first = 1;
  *(size_t *)((uintptr_t)&arena * one) = 0;
  int *second = get(8);
  *second = 100;
  return table[*first];
}
