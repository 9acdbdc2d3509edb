// expect: FALSE
// run: --checks assertions --64 --confirm
// output: Confirmed:
#include <stdlib.h>
void reach_error(void);
struct node { struct node *next; int value; };
int __VERIFIER_nondet_int(void);
int main(void) {
  struct node *list = 0;
  for (int i = 0; i < 200; i++) {
    struct node *node = malloc(sizeof *node);
    node->next = list, node->value = __VERIFIER_nondet_int();
    list = node;
  }
  if (list->value == 17) reach_error();
}
