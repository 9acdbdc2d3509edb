// expect: TRUE
// run: --64
// run: --32
// no-output: static assertions
#include <assert.h>
#include <stddef.h>
enum { COUNT = 3 };
struct header {
  int length;
  static_assert(COUNT == 3, "in a structure; with a semicolon");
  char kind;
};
static_assert(offsetof(struct header, kind) == 4, "at file" " scope");
int main(void) {
  typedef short T;
  T items[COUNT];
  static_assert(sizeof items == 3 * sizeof(T) && (T)65536 == 0, "in a block");
  switch (COUNT) {
  case 3:
    items[0] = 1;
    _Static_assert(_Generic(items[0], short: 1, default: 0), "");
  }
  assert(sizeof(struct header) == 8);
}
