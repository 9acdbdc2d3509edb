// expect: TRUE
// run: --64
#include <stdlib.h>
void reach_error(void);
int main(void) {
  int *p = malloc(sizeof *p);
  if (!p) return 0;
  *p = 5;
  int *q = realloc(p, 2 * sizeof *p);
  if (*(q ? q : p) != 5) reach_error();
}
