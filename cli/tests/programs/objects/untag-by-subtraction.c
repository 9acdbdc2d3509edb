// expect: FALSE
// run: --64
#include <stdlib.h>
#include <stdint.h>
struct node { int kind; };
static struct node *untag(uintptr_t word) {
  uintptr_t tag = word & 3;
  uintptr_t address = word - tag;
  return (struct node *)address;
}
int main(void) {
  int table[2] = {0};
  struct node *n = calloc(1, sizeof *n);
  if (!n) return 0;
  untag((uintptr_t)n | 1)->kind = 2;
  return table[n->kind];
}
