// expect: TRUE
// run: --64
#include <assert.h>
#include <complex.h>
double complex never_called(void) { return 2 * I; }
int main(void) {
  assert(1);
  return 0;
}
