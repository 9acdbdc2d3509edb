// expect: TRUE
// run: --checks assertions,memory
// This is how <obstack.h> aligns a pointer.
#include <assert.h>
#define ORIGIN(base) (sizeof(long) < sizeof(void *) ? (base) : (char *)0)
struct pool { char *base, *next; } pool, *current = &pool;
_Alignas(8) char chunk[16];
int main(void) {
  current->base = chunk, current->next = chunk + 1;
  current->next = ORIGIN(current->base) + ((current->next - ORIGIN(current->base) + 7) & ~7);
  *current->next = 1;
  assert(chunk[8] == 1);
}
