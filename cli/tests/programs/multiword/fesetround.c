// expect: TRUE
// run: --64
#include <assert.h>
#include <fenv.h>
int main(void) {
  volatile float one = 1, tiny = 1e-20f;
  fesetround(FE_UPWARD);
  assert(one + tiny > one);
  return 0;
}
