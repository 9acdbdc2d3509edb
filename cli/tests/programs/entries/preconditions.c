// expect: TRUE
// run: --function quotient
// run: --function get --max-len 4
// output: Assumed: precondition: '
// no-output: Warning
#include <assert.h>
unsigned quotient(unsigned dividend, unsigned divisor) {
  assert(divisor);
  return dividend / divisor;
}
int get(const int *values, unsigned count, unsigned index) {
  int value;
  assert(values);
  assert(index < count);
  value = values[index];
  return value;
}
