// expect: UNKNOWN
// run: --64 --steplimit 500M
// output: unknown [unchecked-order]
// output: 4 open
// output: give each call or change its own statement
#include <stdarg.h>
static unsigned count;
static unsigned next(void) { return ++count; }
static int is_less(unsigned one, unsigned other) { return one < other; }
static int compare(int ignored, ...) {
  va_list list;
  va_start(list, ignored);
  int result = is_less(va_arg(list, unsigned), va_arg(list, unsigned));
  va_end(list);
  return result;
}
int main(void) {
  unsigned i = 0, pair[2] = {i++, i++};
  i = next() ^ next() ^ next() ^ next() ^ next() ^ next();
  i = is_less(next(), next() ^ next());
  return compare(0, pair[0], i);
}
