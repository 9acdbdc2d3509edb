struct node { struct node *next; int key; };
int main(void) {
  struct node *head = 0;
  for (struct node *new; nondet_int() && (new = malloc(sizeof *new)); head = new) {
    new->key = 1;     // MUTANT: new->key = 1 => 0
    new->next = head; // MUTANT: head => 0
  }
  int keys = 0;
  while (head) {
    struct node *next = head->next;
    keys |= head->key;
    free(head);
    head = next; // MUTANT: next => head->next
  }
  return keys;
}
