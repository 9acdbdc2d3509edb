// expect: UNKNOWN
// run: --verbose
// output: call of 'fesetenv'
// no-output: proved [assertion]
// no-output: unreachable [
#include <assert.h>
#include <fenv.h>
#include <unistd.h>
int main(void) {
  fenv_t environment;
  if (read(0, &environment, sizeof environment) != sizeof environment) return 0;
  fesetenv(&environment);
  double one = 1, tiny = 1e-30;
  assert(one + tiny == 1);
}
