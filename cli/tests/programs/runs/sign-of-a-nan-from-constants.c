// expect: UNKNOWN
// run: --64 --steplimit 100M --sample p
// output: a NaN or a conversion that depends on the compiler
// gcc negates where the processor would multiply, so the assertion holds.
#include <assert.h>
#include <math.h>
#include <stdio.h>

int main(void) {
  double x = (0.0 / 0.0) * -1.0;
  puts("");
  assert(!signbit(x));
}
