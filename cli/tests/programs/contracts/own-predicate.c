// expect: TRUE
// run: --enforce-contract second
// no-output: Warning
#include <stdlib.h>
struct node { int value; struct node *next; };
_Bool is_list(struct node *l, unsigned n) {
  if (n == 0) return l == NULL;
  return __CPROVER_is_fresh(l, sizeof *l) && l->value >= 0 && is_list(l->next, n - 1);
}
int second(struct node *l)
  __CPROVER_requires(is_list(l, 2))
  __CPROVER_ensures(__CPROVER_return_value >= 0)
{ return l->next->value; }
