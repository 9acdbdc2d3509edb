// expect: TRUE
// run: --64
// no-output: Assumed:
#include <assert.h>
#include <strings.h>
int main(void) {
  long mask = 48;
  assert(ffsl(mask) == 5);
  return 0;
}
