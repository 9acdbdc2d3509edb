// expect: TRUE
// run: --64 --preset absint --self-check
// A pointer to either link of an element reaches no other member.
#include <stdio.h>
struct node { struct node *left, *right; const char *name; long key, spare; };
static struct node table[] = {{0, 0, "a"}, {0, 0, "b"}, {0, 0, "c"}, {0, 0, "d"}};
int main(void) {
  struct node *parent = &table[getchar() & 3], **link;
  if (getchar() == '<') link = &parent->left;
  else link = &parent->right;
  while (getchar() == '+') *link = &table[getchar() & 3];
  puts(table[getchar() & 3].name);
}
