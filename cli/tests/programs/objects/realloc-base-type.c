// expect: TRUE
// run: --64
#include <stdlib.h>
#include <assert.h>
struct base { char kind; long id; };
struct derived { char kind; char flags; long id; };
int main(void) {
  struct derived *d = calloc(1, sizeof *d);
  if (!d) return 0;
  d->flags = 5;
  struct base *b = (struct base *)d;
  b = realloc(b, 32);
  if (b) assert(((struct derived *)b)->flags == 5);
  return 0;
}
