// expect: TRUE
#include <assert.h>
typedef int pair[2];
int main(void) {
  assert(_Generic(const int, int: 0, const int: 1));
  assert(_Generic(pair, int *: 0, int[2]: 1));
  assert(_Generic(long *, long long *: 0, long *const: 0, default: 1));
  const int pair = 0, zero = 0;
  assert(_Generic(pair, int: 1, default: 0) && _Generic(typeof(zero), int: 0, default: 1));
}
