// expect: FALSE
// run: --function fourth --max-depth 4
// output: in a list of any length
struct node { struct node *next; };
int fourth(struct node *node) {
  int index = 0, seen[3] = {0};
  while ((node = node->next)) index++;
  return seen[index];
}
