// expect: TRUE
// run: --32
// run: --64
#include <assert.h>
#define KIND(x) _Generic((x), char: 1, signed char: 2, int: 3, long: 4, long long: 5, \
                         char *: 6, const char *: 7, double: 8, default: 0)
typedef long word;
static int twice(int x) { return 2 * x; }
int main(void) {
  struct { const char *s; signed char c; } r = {"", 0};
  word w = 0;
  assert(KIND(r.s[0]) == 1 && KIND(r.c) == 2 && KIND(-r.c) == 3 && KIND(w++) == 4 && w == 0);
  assert(KIND(w + 1LL) == 5 && KIND("a") == 6 && KIND(r.s + 1) == 7 && KIND(w * .5) == 8);
  assert(KIND(r) == 0 && KIND(1u) == 0 && KIND(w + 1) == 4);
  _Generic(0, int: w) = _Generic(0, int: twice)(2);
  assert(w == 4 && __builtin_types_compatible_p(word, const long));
  assert(!__builtin_types_compatible_p(long, long long) && !__builtin_types_compatible_p(long, int));
}
