// expect: TRUE
// run: --preset absint --self-check --stats
// output: Pass points-to:
#include <stdlib.h>
int __VERIFIER_nondet_int(void);
struct node { struct node *next; int kind; } *head;
int counts[4];
int main(void) {
  for (struct node *new; __VERIFIER_nondet_int() && (new = malloc(sizeof *new)); head = new) {
    new->next = head;
    new->kind = __VERIFIER_nondet_int() & 3;
  }
  for (struct node *node = head; node; node = node->next) counts[node->kind] = 1;
}
