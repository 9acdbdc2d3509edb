// expect: FALSE
// run: --64 --confirm --no-malloc-may-fail
// output: Confirmed:
#include <stdlib.h>
extern void reach_error(void);
int main(void) {
  char *p = malloc(4);
  if (!p) return 0;
  if (realloc(p, 0) == NULL) reach_error();
}
