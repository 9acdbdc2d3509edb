// expect: UNKNOWN
// run: --64 --preset bmc-incremental
// output: gives 'signgam'
#include <math.h>
void reach_error(void);
int main(void) {
  signgam = 0;
  lgammal(-0.5);
  if (signgam) reach_error();
}
