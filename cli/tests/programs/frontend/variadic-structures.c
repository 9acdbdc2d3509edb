// expect: TRUE
// run: --32
// run: --64
#include <assert.h>
#include <stdarg.h>
struct pair { int a, *b; };
static int by_address(va_list *list) { struct pair p = va_arg(*list, struct pair); return p.a + *p.b; }
static int by_value(va_list list) { return va_arg(list, int); }
static int sum(int n, ...) {
  va_list lists[2];
  va_start(lists[0], n);
  n += by_address(&lists[0]);
  va_copy(lists[1], lists[0]);
  return n + by_value(lists[1]);
}
int main(void) { int x = 4; assert(sum(1, (struct pair){2, &x}, 8) == 15); }
