// expect: UNKNOWN
// run: --preset bmc
// output: is still there
#include <assert.h>
#include <stdio.h>
int main(void) {
  ungetc('a', stdin);
  rewind(stdin);
  assert(getchar() == 'a');
}
