// expect: UNKNOWN
// run: --steplimit 300M --verbose
// output: unknown [division-by-zero]
// The list stays valid, so the division is executed.
#include <stdarg.h>
int input(void);
static void peek(va_list list) {
  va_list copy;
  va_copy(copy, list);
  va_end(copy);
}
static int divide(int reads, ...) {
  va_list list;
  va_start(list, reads);
  peek(list);
  int divisor = reads ? va_arg(list, int) : 1;
  va_end(list);
  return 100 / divisor;
}
int main(void) { return divide(input(), 0); }
