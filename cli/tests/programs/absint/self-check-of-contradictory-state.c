// expect: TRUE
// run: --64 --preset absint --self-check
// Only the relations show that `k == l` never holds. The self-check accepts the contradictory states on that path.
#include <stdio.h>
#include <string.h>
struct n { struct n *a, *b, *c; char s[8]; };
static struct n t[4];
int sink;
static void set(struct n **k, struct n *x) { *k = x; }
int main(void) {
  int i = getchar() & 3, j = getchar() & 3;
  struct n **k, **l = &t[j].a;
  char *p = t[j].s;
  if (getchar() & 1) k = &t[j].b; else k = &t[3 - i].c;
  set(l, &t[i]);
  if (getchar() & 1) { sink = k == l; sink = strlen(p); }
  while (getchar() & 1) {
    j = (j + 1) & 3;
    while (getchar() & 1) { sink = k == l; sink = strlen(p); }
  }
  return *l != 0;
}
