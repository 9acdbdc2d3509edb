// expect: FALSE
// run: --64
#include <fenv.h>
extern void reach_error(void);
int main(void) {
  volatile double one = 1.0, tiny = 1e-30;
  fesetround(FE_UPWARD);
  if (one + tiny > one) reach_error();
}
