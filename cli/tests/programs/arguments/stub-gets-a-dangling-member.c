// expect: UNKNOWN
// run: --preset bmc-sat
// run: --preset bmc-sat -DNESTED
// output: unknown [use-after-free]
#include <stdlib.h>

struct slice { int length; char *start; };
struct pair { struct slice halves[2]; };
void show(struct slice), show_both(struct pair);

int main(void) {
  struct slice slice = {4, malloc(4)};
  struct pair pair = {{{0}, slice}};
  free(slice.start);
#ifdef NESTED
  show_both(pair);
#else
  show(slice);
#endif
}
