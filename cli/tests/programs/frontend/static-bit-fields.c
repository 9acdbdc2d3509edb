// expect: TRUE
// run: --32
// run: --64
// Bit-fields of static objects: adjacent, beside other members, out of order and overridden.
#include <assert.h>
struct row { char tag; int wide : 20; signed low : 3; unsigned high : 5, flag : 1; char last; };
static const struct row rows[] = {
    {'a', -7, -4, 31, 1, 'z'},
    {0, 70000, 0, 9, 0, 0},
    {.last = 1, .flag = 1, .wide = 2, .tag = 3},
    {.low = 3, .high = 31, .high = 2, .low = 0},
};
int main(void) {
  const struct row *a = rows, *b = a + 1, *c = a + 2, *d = a + 3;
  assert(a->tag == 'a' && a->wide == -7 && a->low == -4 && a->high == 31 && a->flag && a->last == 'z');
  assert(!b->tag && b->wide == 70000 && !b->low && b->high == 9 && !b->flag && !b->last);
  assert(c->tag == 3 && c->wide == 2 && !c->low && !c->high && c->flag && c->last == 1);
  assert(!d->wide && !d->low && d->high == 2 && !d->flag);
}
