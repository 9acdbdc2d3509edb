// `realloc` copies a pointer to the object that it frees.
struct n { struct n *next; int v; };
int main(void) {
  struct n *a = calloc(2, sizeof *a);
  if (!a) return 0;
  a->next = a;
  a[!nondet_int()].next = 0;
  struct n *p = a->next;
  if (!p) return 0;
  struct n *q = realloc(p, 4 * sizeof *q);
  if (!q || !q->next) return 0;
  return q->next->v; // FAULT
}
