// expect: UNKNOWN
// output: call of '__builtin_constant_p'
// gcc gives 1, and clang 0.
#include <assert.h>
int main(void) {
  int v = 1;
  assert(__builtin_constant_p(v * 0));
}
