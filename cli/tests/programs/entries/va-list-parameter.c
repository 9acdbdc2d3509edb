// expect: ERROR
// run: --function next
// output: 'arguments' is a 'va_list'; write a harness for it
#include <stdarg.h>
int next(int *count, va_list arguments) { return va_arg(arguments, int); }
