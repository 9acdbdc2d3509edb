// expect: FALSE
// run: --64 --confirm
// output: Confirmed:
#include <math.h>
extern void reach_error(void);
int main(void) {
  volatile double x = -0.5;
  signgam = 0; x = lgamma(x);
  if (signgam == -1) reach_error();
}
