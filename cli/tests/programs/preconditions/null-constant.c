// expect: UNKNOWN
// output: cannot be checked
#include <math.h>
int main(void) {
  frexp(1.0, 0);
  return 0;
}
