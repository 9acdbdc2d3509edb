// expect: UNKNOWN
// run: --64 --preset absint
// output: [assertion]
// A store through the address of a member may select any variant.
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
struct number { long value, scale; };
struct link { struct link *next; };
struct slot { int unused; union { struct number *number; struct link *link; } as; } slots[256];
static void set(struct link **place, void *block) { *place = block; }
int main(void) {
  void *block = calloc(1, sizeof(struct number));
  if (!block) return 1;
  for (int c; (c = getchar()) != EOF;) {
    struct slot *slot = &slots[c];
    if (getchar()) slot->as.number = block;
    if (getchar()) set(&slot->as.link, block);
    if (getchar()) slot->as.link->next = block;
    assert(!((struct link *)block)->next);
  }
}
