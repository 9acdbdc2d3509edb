// expect: FALSE
// run: --32 --preset bmc --checks assertions --steplimit=2G
// No loop: one floating-point query.
#include <assert.h>
double __VERIFIER_nondet_double(void);
int main(void) {
  double t = __VERIFIER_nondet_double();
  if (!(t >= 0.0 && t <= 2.0)) return 0;
  double volts = 0.25 + t * (1.5 + t * (-0.375 + t * 0.0625));
  double gain = volts * volts;
  assert(gain < 3.0);
  return 0;
}
