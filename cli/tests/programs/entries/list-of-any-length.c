// expect: TRUE
// run: --function contains
// run: --function contains --checks default,uninitialized
// output: in a list of any length
struct node { struct node *next; int value; };
int contains(const struct node *node, int value) {
  while (node && node->value != value) node = node->next;
  return node != 0;
}
