// A member that is written before its object is linked is never indeterminate.
struct node { struct node *next; int *set, *unset; } *head;
int number;
int main(void) {
  for (struct node *new; nondet_int() && (new = malloc(sizeof *new)); head = new) {
    new->next = head;
    new->set = &number;
    if (nondet_int()) new->unset = &number;
  }
  for (struct node *node = head; node; node = node->next) {
    *node->set = 1;
    *node->unset = 1; // ALARM
  }
}
