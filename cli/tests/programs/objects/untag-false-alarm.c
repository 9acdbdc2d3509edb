// expect: TRUE
// run: --64
#include <stdint.h>
struct node { int count; };
static uintptr_t untag(uintptr_t word) { return word - (word & 3); }
int main(void) {
  struct node n = {1};
  struct node *p = (struct node *)untag((uintptr_t)&n + 1);
  return 10 / p->count != 10;
}
