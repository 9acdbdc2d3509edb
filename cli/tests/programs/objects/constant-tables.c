// expect: TRUE
// The contents of large constant tables are data. Conversions, designators and omitted values hold.
#include <assert.h>
#define X8(...) __VA_ARGS__, __VA_ARGS__, __VA_ARGS__, __VA_ARGS__, __VA_ARGS__, __VA_ARGS__, __VA_ARGS__, __VA_ARGS__
#define X512(...) X8(X8(X8(__VA_ARGS__)))
enum { SEVEN = 7 };
struct row { short s; _Bool b; int low : 3; unsigned high : 9; float f; char name[3]; };

static const signed char bytes[4700] = {X512(-3, 'a', 200, -'\1', 5, 6, 7, 8, 9), [4650] = SEVEN, 1, [1] = 2};
static const struct row rows[] = {X512({-2, 5, -4, 300, 0.1, "ab"}, {1, 0, 3, 1, -2}), [3] = {.high = 2}, {9}};
static const int small[][9] = {X512({-2, -1, 1, 2, 3, -2, -1, 1, 2})};

int main(void) {
  assert(bytes[0] == -3 && bytes[1] == 2 && bytes[2] == -56 && bytes[3] == -1 && bytes[10] == 'a');
  assert(bytes[4649] == 0 && bytes[4650] == 7 && bytes[4651] == 1 && bytes[4699] == 0);
  assert(rows[2].s == -2 && rows[2].b == 1 && rows[2].low == -4 && rows[2].high == 300);
  assert(rows[2].f == 0.1f && rows[2].name[1] == 'b' && rows[2].name[2] == 0 && rows[1].f == -2);
  assert(rows[5].low == 3 && rows[5].name[0] == 0 && sizeof rows == 1024 * sizeof *rows);
  assert(rows[3].s == 0 && rows[3].high == 2 && rows[4].s == 9);
  assert(((const unsigned char *)small)[1] == 0xff);
}
