// expect: FALSE
// run: --checks default,pointer-primitive
// output: invalid-primitive
// output: :11:
#include <stdlib.h>
int main(void) {
  char *text = malloc(4);
  int count = __CPROVER_r_ok(text, 9) + __CPROVER_r_ok((char *)0, 1);
  if (text) count += __CPROVER_w_ok(text + 4, 1);
  free(text);
  return count + __CPROVER_r_ok(text, 1);
}
