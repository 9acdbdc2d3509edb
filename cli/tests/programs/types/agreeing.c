// expect: TRUE
// run: --64
// run: --32
#include <assert.h>
struct point { int x; unsigned y; };
struct opaque;
extern struct point origin;
extern struct opaque handle;
extern int table[];
extern float unused;
int narrow(int, double), late(), sum(int, ...);
struct point moved(struct point);
static int first(const struct point *p) { return p->x; }
static long never(long n) { return n; }
int main(void) {
  int (*generic)(void *) = (int (*)(void *))first;
  long (*other)(long) = never;
  assert(narrow(1, 2.0) == 3 && late('a', 1.0f) == 98 && sum(1, 2) == 1);
  assert(moved(origin).x == 2 && table[1] == 5 && generic(&origin) == 1 && &handle);
}
