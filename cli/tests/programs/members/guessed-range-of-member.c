// expect: TRUE
// run: --64 --preset absint
// No condition bounds `depth`. Its use as a subscript suggests the range, which each store keeps.
#include <stdio.h>
#include <stdlib.h>
struct machine { int depth, frames[50]; };
int main(void) {
  struct machine *machines = calloc(4, sizeof *machines);
  if (!machines) return 1;
  for (int c; (c = getchar()) != EOF;) {
    struct machine *from = &machines[c & 3], *to = &machines[c >> 2 & 3];
    to->depth = (from->depth * 7 + 55) / 8;
    to->frames[to->depth] = c;
  }
}
