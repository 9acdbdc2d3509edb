// expect: TRUE
// The specifiers of a declaration keep their meaning if one of its declarators hides the typedef name.
#include <assert.h>
typedef const int T;
int main(void) {
  {
    struct { T first[sizeof(enum { T = 1 })], second; } record = {0};
    assert(_Generic(&record.second, const int *: 1, default: 0));
  }
  T T = 0, other = T;
  assert(_Generic(&other, const int *: 1, default: 0));
}
