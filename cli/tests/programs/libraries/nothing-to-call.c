// expect: ERROR
// output: a generated driver could call nothing
// output: left out next: it is unclear how to get a valid 'struct node *' for it
struct node { struct node *next; };
struct node *next(struct node *node) { return node->next; }
