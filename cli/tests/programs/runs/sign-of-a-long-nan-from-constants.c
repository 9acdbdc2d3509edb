// expect: UNKNOWN
// run: --64 --steplimit 100M --sample p
// output: bits of a NaN result
// gcc negates where the x87 would multiply, so the assertion holds.
#include <assert.h>
#include <math.h>
#include <stdio.h>

int main(void) {
  long double x = (0.0L / 0.0L) * -1.0L;
  puts("");
  assert(!signbit(x));
}
