// expect: UNKNOWN
// output: __builtin_va_arg_pack
#include <assert.h>
int first(int x, ...) { return x; }
extern inline __attribute__((always_inline, gnu_inline)) int forward(int x, ...) {
  return first(x, __builtin_va_arg_pack());
}
int main(void) { assert(forward(1, 2) == 1); }
