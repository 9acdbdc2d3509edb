// expect: FALSE
// run: --function copy --confirm
// output: in a list of any length
// output: Confirmed:
struct node { struct node *next; int value; };
int copy(const struct node *node) {
  int values[8], count = 0;
  for (; node; node = node->next) values[count++] = node->value;
  return values[0];
}
