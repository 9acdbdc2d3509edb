// expect: TRUE
#include <assert.h>
struct big { int *p, n; char text[300]; };
struct big next(struct big);
struct empty {};
static struct empty same(struct empty e) { return e; }
int main(void) {
  int x = 3;
  struct big (*step)(struct big) = next;
  struct big a = {&x, 1, "abc"}, b = step(next(a));
  assert(a.n == 1 && b.n == 3 && *b.p == 3 && (x ? b : a).text[2] == 'c');
  same((struct empty){});
}
