// expect: TRUE
// run: --unwindset mian.0:2
// output: --unwindset mian.0 has no effect
#include <assert.h>
int main(void) {
  int i = 0;
  while (i < 3) i++;
  assert(i == 3);
}
