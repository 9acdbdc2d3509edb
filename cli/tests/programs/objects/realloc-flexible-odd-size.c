// expect: TRUE
// run: --64
#include <stdlib.h>
#include <assert.h>
struct text { int length; char data[]; };
int main(void) {
  struct text *t = malloc(sizeof *t + 3);
  if (!t) return 0;
  t->data[2] = 7;
  t = realloc(t, sizeof *t + 9);
  if (t) assert(t->data[2] == 7);
  return 0;
}
