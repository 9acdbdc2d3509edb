// expect: UNKNOWN
// run: --preset absint --self-check --checks default,uninitialized,leaks --steplimit 1500M
// output: the self-check accepted
// At the entry of the third loop, only a prefix says that `marks[0]` is initialised. The list leaks.
#include <stdlib.h>
int __VERIFIER_nondet_int(void);
struct node { struct node *next; };

int main(void) {
  struct node *head = 0;
  char marks[8];
  int count = 0;
  while (count < 6 && __VERIFIER_nondet_int()) marks[count++] = 1;
  for (int i = 0; i < 3 && __VERIFIER_nondet_int(); i++) {
    struct node *new = malloc(sizeof *new);
    if (!new) break;
    new->next = head;
    head = new;
  }
  int last = count ? marks[count - 1] : 0;
  for (struct node *node = head; node; node = node->next) {}
  return last;
}
