// expect: UNKNOWN
// run: --preset absint --option absint.precision=6 --self-check
// output: null
// In the widened iteration, both states at the back edge leave the loop at once. The narrowed
// iteration has only one, which must not be lost.
struct node { struct node *next; } nodes[2], *head;
int main(void) {
  int *last = 0, slot = 0;
  for (int i = 0; i < 1; i++) {
    if (!head) { head = nodes; continue; }
    last = &slot;
  }
  return *last;
}
