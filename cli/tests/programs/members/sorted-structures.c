// expect: TRUE
// run: --64 --preset absint
// `qsort` moves each member to the same member of another element.
#include <stdio.h>
#include <stdlib.h>
struct colour { const char *name; long uses; } colours[] = {{"red", 3}, {"green", 1}, {"blue", 2}};
static int by_uses(const void *one, const void *other) {
  const struct colour *a = one, *b = other;
  return (a->uses > b->uses) - (a->uses < b->uses);
}
int main(void) {
  qsort(colours, 3, sizeof *colours, by_uses);
  for (int i = 0; i < 3; i++) puts(colours[i].name);
}
