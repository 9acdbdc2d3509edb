// expect: FALSE
// output: precondition
#include <stdarg.h>
static long first(int count, ...) {
  va_list list;
  va_start(list, count);
  long value = va_arg(list, long);
  va_end(list);
  return value;
}
int main(void) { return first(1, 2.0) > 0; }
