// expect: TRUE
// run: --64
// no-output: Assumed:
#include <assert.h>
#include <stdio.h>
int main(void) {
  int written = printf("id %d\n", 7);
  assert(written < 0 || written == 5);
  return 0;
}
