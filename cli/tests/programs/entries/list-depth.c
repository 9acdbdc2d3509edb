// expect: FALSE
// run: --function fourth --max-depth 4 --max-len 1
// output: in a list of at most 4 structures
struct node { struct node *next; };
int fourth(struct node *node) {
  int index = 0, seen[3] = {0};
  while ((node = node->next)) index++;
  return seen[index];
}
