// expect: UNKNOWN
// run: -ffast-math --steplimit 600M
// output: a floating-point result under -ffast-math
#include <assert.h>
int main(void) {
  float large = 1e30f, small = 1;
  assert((large + small) - large == 0);
}
