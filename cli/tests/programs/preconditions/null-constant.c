// expect: FALSE
// output: null-dereference
#include <math.h>
int main(void) {
  frexp(1.0, 0);
  return 0;
}
