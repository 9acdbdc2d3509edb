// expect: UNKNOWN
// run: --64
// output: not supported: call of '__builtin_va_start'
// On x86-64 the parameter is a pointer, so its address is not that of a list.
#include <assert.h>
#include <stdarg.h>
static int restart(va_list list, int count, ...) {
  __builtin_va_start((void *)&list, count);
  return va_arg(list, int);
}
static int outer(int count, ...) {
  va_list list;
  va_start(list, count);
  return restart(list, 1, 5);
}
int main(void) { assert(outer(1, 2) == 5); }
