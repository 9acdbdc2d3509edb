// expect: TRUE
// run: --64
// no-output: Assumed:
#include <assert.h>
#include <stdio.h>
int main(void) {
  assert(stdout != NULL);
  return 0;
}
