// expect: TRUE
// run: --64
struct node { struct node *next; } first, second;
struct buffer { int at; char data[4]; } from, to;
static int same(int value) { return value; }
static void move(struct buffer *a, struct buffer *b) { a->data[a->at++] = b->data[b->at++]; }
int main(void) {
  int i = 0, j = 1, cells[4] = {0};
  struct node *last = &first;
  i = same(i++);
  i = (i++, 1);
  i = i++ && i;
  i = i++ ? 0 : i;
  first.next = last->next = 0;
  last = last->next = &second;
  move(&to, &from);
  return cells[i]++ + cells[j] + sizeof(i++) + (0 ? j++ : 0);
}
