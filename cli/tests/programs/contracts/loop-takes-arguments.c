// expect: UNKNOWN
// run: --apply-loop-contracts
// output: variable arguments or assembly
#include <stdarg.h>
int third(int n, ...) {
  va_list rest;
  va_start(rest, n);
  for (int i = 0; i < 2; i++) __CPROVER_loop_invariant(i >= 0) va_arg(rest, int);
  return va_arg(rest, int);
}
int main(void) { __CPROVER_assert(third(0, 1, 2, 3) == 1, ""); }
