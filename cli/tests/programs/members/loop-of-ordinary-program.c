// expect: TRUE
// run: --64
// output: is checked at the assignments
// This is no driver, so the invariant need not hold at the head of the loop.
#include <cpa.h>
#include <stdio.h>
struct line { int width; } line;
cpa_type_invariant(struct line, l, l->width > 0)
static void start(struct line *l) { l->width = 80; }
int main(void) {
  while (getchar() != EOF) start(&line);
}
